namespace Tenet.Interop.Tests.Limits;

/// <summary>One member with 512 MiB and default limits, for tests that take turns at it.</summary>
[CollectionDefinition(nameof(SharedMember))]
public sealed class SharedMember : IAsyncLifetime, ICollectionFixture<SharedMember>
{
    /// <summary>The keys large/00, large/01 and so on. Together they are more than an answer with gzip may be.</summary>
    internal const int LargeKeys = 36, LargeBytes = 1_000_000;

    internal LimitedMember Member { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Member = await LimitedMember.StartAsync(512);
        for (int i = 0; i < LargeKeys; i++)
            await Member.PutAsync($"large/{i:d2}", LargeBytes);
    }

    public async Task DisposeAsync() => await Member.DisposeAsync();
}
