using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Tenet.Foundation.Logging;
using Tenet.Transport.Listening;

namespace Tenet.Transport.Tests.Listening;

/// <summary>What happens to connections that are being opened when their port is unbound.</summary>
public sealed class UnbindTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_connection_that_no_server_has_claimed_is_closed(bool claimsFirst)
    {
        using SocketConnections sockets = new(static endPoint => ListenSocket.Bind(endPoint, SocketReuse.None), NullLoggerFactory.Instance);
        Port port = await Port.BindAsync(ListenAddress.Parse("http://127.0.0.1:0"), null, plainToo: false, sockets, NoLog.Instance);
        TaskCompletionSource arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource unbound = new(TaskCreationOptions.RunContinuationsAsynchronously);
        port.Serve(async connection =>
        {
            bool isClaimed = claimsFirst && port.TryClaim(connection);
            arrived.SetResult();
            await unbound.Task;
            if (isClaimed || port.TryClaim(connection))
                await connection.Stream().WriteAsync("bye"u8.ToArray());
            return false;
        });
        Uri url = new(port.Url);
        using TcpClient caller = new(url.Host, url.Port);
        await arrived.Task;

        await port.UnbindAsync();
        unbound.SetResult();

        using StreamReader reader = new(caller.GetStream());
        Assert.Equal(claimsFirst ? "bye" : "", await reader.ReadToEndAsync());
    }
}
