namespace Tenet.Client.Tests.Servers;

/// <summary>A process of etcd, or of another program with its flags.</summary>
internal sealed class EtcdServer(string program = "etcd") : TestServer
{
    private RealEtcd? _etcd;

    public override async Task StartAsync() =>
        _etcd = await Task.Run(() => new RealEtcd(program, DataDirectory, Port, "--bcrypt-cost", "4", "--log-level", "panic"));

    public override Task StopAsync()
    {
        _etcd?.Dispose();
        _etcd = null;
        return Task.CompletedTask;
    }
}
