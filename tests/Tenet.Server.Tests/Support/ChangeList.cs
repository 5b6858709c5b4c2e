using Google.Protobuf;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Mvccpb;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Server.Tests.Support;

/// <summary>The responses of one call of History/Changes.</summary>
internal sealed class ChangeList : IResponseWriter<ChangesResponse>
{
    public List<ChangesResponse> Responses { get; } = [];

    /// <summary>The caller reads nothing after its first changes until this completes.</summary>
    public Task Resumed { get; init; } = Task.CompletedTask;

    public RevisionChanges[] Revisions => [.. Responses.SelectMany(static each => each.Revisions)];

    /// <summary>The name or the kind of each revision's author.</summary>
    public string[] Authors => [.. Revisions.Select(static each => each.Author.Name is "" ? $"{each.Author.Kind}" : each.Author.Name)];

    /// <summary>Each event as <c>revision key old>new</c>, with <c>-</c> for what is absent.</summary>
    public string[] Events =>
    [
        .. Revisions.SelectMany(static each => each.Events).Select(static each =>
            $"{each.Kv.ModRevision} {each.Kv.Key.ToStringUtf8()} {each.PrevKv?.Value.ToStringUtf8() ?? "-"}>{(each.Type == Event.Types.EventType.Delete ? "-" : each.Kv.Value.ToStringUtf8())}"),
    ];

    public static ChangesRequest Request(long after = 0, long until = 0, string key = "\0", string end = "\0") =>
        new() { Key = ByteString.CopyFromUtf8(key), RangeEnd = ByteString.CopyFromUtf8(end), AfterRevision = after, UntilRevision = until, ValuesUntilRevision = long.MaxValue };

    public static ChangeList Of(TestMember member, ChangesRequest request, TestCall? call = null) => Finish(member, new ChangeList().ReadAsync(member.Member, request, call));

    /// <summary>Runs the member while its clock stands still, so that a restore does not rest.</summary>
    public static ChangeList Finish(TestMember member, Task<ChangeList> reading)
    {
        Task<ChangeList> limited = reading.WaitAsync(Eventually.Limit);
        while (Task.WaitAny([limited], millisecondsTimeout: 1) < 0)
            member.Round();
        return limited.GetAwaiter().GetResult();
    }

    public async Task<ChangeList> ReadAsync(Member member, ChangesRequest request, TestCall? call = null)
    {
        using TestCall own = new();
        await member.CallAsync(Routes.Changes, request, this, call ?? own);
        Assert.Same(Responses[^1], Assert.Single(Responses, static each => each.IsComplete));
        return this;
    }

    public ValueTask WriteAsync(ChangesResponse message, CancellationToken cancellation, bool moreFollows = false)
    {
        Responses.Add(message);
        return message.Revisions.Count > 0 ? new(Resumed) : default;
    }
}
