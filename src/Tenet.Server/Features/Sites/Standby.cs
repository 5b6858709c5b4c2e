using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;
using Tenet.Server.Tasks;
using Tenet.State.Members;

namespace Tenet.Server.Features.Sites;

/// <summary>
/// Measures a standby's lag by linearizable reads, and keeps its <see cref="StandbyNote"/>. After a take-over, it looks for members of the former
/// cluster (docs/spec/sites.md).
/// </summary>
internal sealed class Standby(LocalMember member, MemberEnvironment environment, IEngineView state, IHealing healing, MemberStore members, LinearizableReads reads)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SearchInterval = TimeSpan.FromSeconds(5);

    private volatile StandbyNote? _note = StandbyNote.Read(environment.Files, member.Options.MemberDirectory);
    private StandbyNote? _unsaved;
    private long _confirmedAt = long.MinValue;
    private volatile string[] _formerMembers = [];

    public Chore Asking => new("standby", () => Votes ? SearchInterval : Interval, () => Votes ? SearchAsync() : ConfirmAsync());

    /// <summary>A task of its own, so that a disk that hangs or is full does not stop the measuring.</summary>
    public Chore Saving => new("standby note", static () => Interval, () => environment.OptionalFiles.WriteAsync(Save))
    {
        FailureLine = "failed to note up to which time this standby has the data",
    };

    /// <summary>A line for each running member of the cluster from which this one has taken over.</summary>
    public string[] FormerMembers => _formerMembers;

    /// <summary>The age of the newest state that the standby is known to have. Only the wall clock reaches back before its start.</summary>
    public double LagSeconds => Volatile.Read(ref _confirmedAt) switch
    {
        _ when Votes => 0,
        not long.MinValue and var at => member.Clock.GetElapsedTime(at).TotalSeconds,
        _ => (member.Clock.GetUtcNow() - _note?.Time)?.TotalSeconds is > 0 and var age ? age : double.PositiveInfinity,
    };

    private bool Votes => members.Current.Find(member.MemberId) is { IsLearner: false };

    private async Task ConfirmAsync()
    {
        if (healing.Database.Damage is not null || !healing.Serves || environment.Peers.ConnectedSince(state.Lead) is null)
            return;
        (DateTimeOffset time, long now) = (member.Clock.GetUtcNow(), member.Clock.GetTimestamp());
        try
        {
            await reads.WaitAsync(member.StoppingToken);
        }
        catch (RefusalException)
        {
            // The lag grows.
            return;
        }

        string[] urls = [.. members.Current.Members.Where(other => other.Id != member.MemberId).SelectMany(static other => other.PeerUrls)];
        Volatile.Write(ref _unsaved, _note = new StandbyNote(member.ClusterId, time, state.AppliedIndex, urls));
        Volatile.Write(ref _confirmedAt, now);
    }

    /// <summary>A note is kept until it is written, because a standby that is cut off meanwhile gets no newer one.</summary>
    private void Save()
    {
        if (Volatile.Read(ref _unsaved) is not { } note)
            return;
        note.Write(environment.Files, member.Options.MemberDirectory);
        Interlocked.CompareExchange(ref _unsaved, null, note);
    }

    private async Task SearchAsync()
    {
        if (_note is not { } note || note.ClusterId == member.ClusterId)
            return;
        PeerSurvey former = await note.SurveyAsync(member.Options, environment.Questions, member.StoppingToken);
        string[] lines = [.. former.Answers.Select(static answer => ForkLine(answer.Url))];
        foreach (string line in lines.Except(_formerMembers))
            member.Log.Warn(line, member.IdField);
        _formerMembers = lines;
    }

    private static string ForkLine(string url) =>
        $"the member at {url} is a fork: it runs with the data from before the take-over, and may serve clients. Stop it, move its data away, and let it join this cluster";
}
