using System.Text;
using Tenet.App.CommandLine;
using Tenet.App.Logging;
using Tenet.Foundation.Logging;
using Tenet.Hosting.Settings;

namespace Tenet.App.Tests;

public sealed class GreetingTests
{
    private const string Secure = "--listen-client-urls=https://127.0.0.1:1 --advertise-client-urls=https://127.0.0.1:1";

    [Theory]
    [InlineData("", "Clients:  http://localhost:2379\n  Console:  http://localhost:2379/\n  Try:      tenetctl status\n")]
    [InlineData("--console=off", "Console:  off at this member, so run: tenetctl console\n")]
    [InlineData("--enable-grpc-gateway=false", "Console:  off at this member")]
    [InlineData("--listen-client-urls=http://0.0.0.0:0 --advertise-client-urls=http://a:1", "http://localhost:4711/\n  Try:      tenetctl --endpoints http://localhost:4711 status")]
    [InlineData("--listen-client-http-urls=http://[::1]:8080", "Clients:  http://localhost:2379\n  Console:  http://[::1]:8080/\n")]
    [InlineData("--listen-client-urls=unix://a:1 --advertise-client-urls=unix://a:1", "cannot open a socket file, so run: tenetctl --endpoints unix://a:1 console")]
    [InlineData($"{Secure} --cert-file=a --key-file=b", "Console:  https://127.0.0.1:1/\n")]
    [InlineData(
        $"{Secure} --cert-file=a --key-file=b --trusted-ca-file=c",
        "would need a client certificate, so run: tenetctl --endpoints https://127.0.0.1:1 --cacert FILE --cert FILE --key FILE console")]
    public void It_says_where_clients_and_the_console_are(string flags, string expected)
    {
        FlagValues values = new();
        Assert.Null(FlagParser.Parse(flags.Split(' ', StringSplitOptions.RemoveEmptyEntries), values).Problem);

        Assert.Contains(expected, Greeting.Of(Configuration.Options(values, static () => null), ["http://[::]:4711"]));
    }

    [Fact]
    public void Only_a_person_sees_it()
    {
        MemoryStream[] outputs = [new(), new(), new()];
        LogOutput Output(int at, LogFormat format) => new("memory", Task.FromResult<Stream>(outputs[at]), format, TimeProvider.System);
        using ProcessLog log = new(LogLevel.Error, [Output(0, LogFormat.Json), Output(1, LogFormat.Console), Output(2, LogFormat.Terminal)], TimeProvider.System);

        log.ShowAtTerminal("hello");
        log.Flush();

        Assert.Equal(["", "", "hello"], outputs.Select(static output => Encoding.UTF8.GetString(output.ToArray())));
    }
}
