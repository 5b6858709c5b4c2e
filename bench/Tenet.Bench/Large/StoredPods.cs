using Tenet.Bench.Kubernetes;

namespace Tenet.Bench.Large;

/// <summary>Objects of 15 KB that an API server has stored in one member with TLS.</summary>
internal sealed class StoredPods(BenchOptions options, int count)
{
    /// <summary>The objects in a list, which has one kind.</summary>
    public int Listed => count / ApiServer.Kinds;

    public LoadShape Shape => LargeBench.Pods with { Objects = Listed * ApiServer.Kinds };

    public Task<TlsCluster> StartAsync(ServerProgram program) => TlsCluster.StartAsync(program, 1, DataDirectory.Fresh(options.Directory, $"large-{program.Name}"));

    public async Task FillAsync(TlsCluster cluster)
    {
        using ApiServer load = new(cluster, Shape);
        await load.StartAsync();
        await load.StopAsync();
        await Turns.SettleAsync(cluster.Members[0]);
    }

    public void List(GrpcConnection connection, Action done) => Kind(connection).List(done);

    public void Stream(GrpcConnection connection, Action done) => Kind(connection).Stream(done);

    /// <summary>Fails unless the member's own data gives a right list.</summary>
    public Task CheckAsync(TlsCluster cluster, int member) =>
        CallSeries.MeasureAsync(cluster.Members[member], cluster.ClientFiles, (connection, done) => Kind(connection).List(done, serializable: true));

    /// <summary>Waits until a starting member serves and has applied an entry.</summary>
    public static async Task AwaitAppliedAsync(TlsCluster cluster, int member, ulong index)
    {
        using OperatorCalls calls = new(cluster, member);
        await cluster.Members[member].Process.AnswersAsync(HasAppliedAsync, TimeSpan.FromMilliseconds(20), TimeSpan.FromMinutes(10));

        async Task<bool> HasAppliedAsync()
        {
            try
            {
                return (await calls.StatusAsync()).RaftAppliedIndex >= index;
            }
            catch (Exception failure) when (failure is HttpRequestException or InvalidOperationException)
            {
                return false;
            }
        }
    }

    private ObjectKind Kind(GrpcConnection connection) => new(0, Listed, Shape.ValueBytes, [connection]);
}
