using System.Net.Sockets;
using Tenet.Bench.Http2;

namespace Tenet.Bench.Overload;

/// <summary>What came of a load.</summary>
/// <param name="Whole">The calls that got their whole answer.</param>
/// <param name="Prompt">The calls whose answers were read promptly.</param>
/// <param name="Remark">What else the load has measured.</param>
internal readonly record struct Answers(int Whole, int Prompt, string Remark = "");

/// <summary>Runs the connections of a load on one thread.</summary>
internal static class Callers
{
    /// <summary>Runs until all calls have ended, or until it is told to stop.</summary>
    /// <param name="port">Where the member serves clients.</param>
    /// <param name="count">How many connections.</param>
    /// <param name="callsOf">The calls of a connection, by its number.</param>
    /// <param name="stop">Ends the load.</param>
    /// <param name="whenBegun">Done once every connection has had a first message.</param>
    public static async Task<Answers> RunAsync(int port, int count, Func<int, Calls> callsOf, CancellationToken stop, Func<Task>? whenBegun = null)
    {
        Calls[] calls = [.. Enumerable.Range(0, count).Select(callsOf)];
        CountingConnection[] connections = [.. calls.Select(own => new CountingConnection(own, stop))];
        try
        {
            foreach (CountingConnection connection in connections)
                await connection.ConnectAsync(port);
            Task running = ConnectionLoop.RunAsync(connections);
            if (whenBegun is not null)
            {
                while (!running.IsCompleted && !connections.All(static connection => connection.HasBegun))
                    await Task.Delay(5, CancellationToken.None);
                await whenBegun();
            }

            await running;
        }
        catch (SocketException)
        {
            // The member has ended, which the result tells.
        }
        finally
        {
            foreach (CountingConnection connection in connections)
                connection.Dispose();
        }

        return new Answers(connections.Sum(static connection => connection.Whole), calls.Sum(static own => own.Reads ? own.Count : 0));
    }
}
