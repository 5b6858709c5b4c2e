namespace Tenet.Bench.Large;

/// <summary>Repeats a measurement. The servers and the floor take turns in each repetition, so a slow minute of the machine affects all of them.</summary>
internal sealed class Turns(BenchOptions options, IReadOnlyList<ServerProgram> programs)
{
    private static readonly TimeSpan Glance = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SettleTimeMax = TimeSpan.FromSeconds(20);

    /// <summary>Waits until a server has done the work that it had put off.</summary>
    public static async Task SettleAsync(BenchServer server)
    {
        for (TimeSpan waited = TimeSpan.Zero; waited < SettleTimeMax; waited += Glance)
        {
            TimeSpan before = server.ProcessorTime;
            await Task.Delay(Glance);
            if (server.ProcessorTime - before < Glance / 50)
                return;
        }
    }

    public async Task RepeatAsync(Func<ServerProgram, Task> measure, Func<Task>? floor = null)
    {
        for (int i = 0; i < options.Scale.Repetitions; i++)
        {
            foreach (ServerProgram program in programs)
                await measure(program);
            if (floor is not null && options.WantsServer(FloorTable.Floor))
                await floor();
        }
    }

    /// <summary>For measurements that leave the data as it is. Each server is filled once, and is idle during the turns of the others.</summary>
    public async Task RepeatAsync<T>(Func<ServerProgram, Task<T>> start, Func<T, Task> fill, Func<ServerProgram, T, Task> measure, Func<Task>? floor = null)
        where T : IDisposable
    {
        Dictionary<ServerProgram, T> servers = [];
        try
        {
            foreach (ServerProgram program in programs)
            {
                servers[program] = await start(program);
                await fill(servers[program]);
            }

            await RepeatAsync(program => measure(program, servers[program]), floor);
        }
        finally
        {
            foreach (T server in servers.Values)
                server.Dispose();
        }
    }
}
