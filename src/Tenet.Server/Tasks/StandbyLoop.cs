using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;
using Tenet.State.Members;

namespace Tenet.Server.Tasks;

/// <summary>
/// Measures a standby's lag by linearizable reads, and keeps its <see cref="StandbyNote"/>. After a take-over, it looks for members of the former
/// cluster (docs/spec/sites.md).
/// </summary>
internal sealed class StandbyLoop(LocalMember member, MemberEnvironment environment, EngineState state, IHealing healing, MemberStore members, LinearizableReads reads) : ITurn
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SearchInterval = TimeSpan.FromSeconds(5);

    private volatile StandbyNote? _note = StandbyNote.Read(environment.Files, member.Options.MemberDirectory);
    private StandbyNote? _unsaved;
    private long _confirmedAt = long.MinValue;
    private Task _asking = Task.CompletedTask;

    public string Name => "standby";

    public long WakeAt { get; private set; } = member.Clock.GetTimestamp();

    /// <summary>The age of the newest state that the standby is known to have. Only the wall clock reaches back before its start.</summary>
    public double LagSeconds => Volatile.Read(ref _confirmedAt) switch
    {
        _ when Votes => 0,
        not long.MinValue and var at => member.Clock.GetElapsedTime(at).TotalSeconds,
        _ => (member.Clock.GetUtcNow() - _note?.Time)?.TotalSeconds is > 0 and var age ? age : double.PositiveInfinity,
    };

    private bool Votes => members.Current.Find(member.MemberId) is { IsLearner: false };

    public bool RunTurn()
    {
        long now = member.Clock.GetTimestamp();
        if (now < WakeAt)
            return false;
        WakeAt = now + member.Clock.TimestampsOf(Votes ? SearchInterval : Interval);
        if (Interlocked.Exchange(ref _unsaved, null) is { } note)
            Save(note);
        if (_asking.IsCompleted)
            _asking = Votes ? SearchAsync() : ConfirmAsync(now);
        return true;
    }

    private async Task ConfirmAsync(long now)
    {
        if (healing.Damage is not null || !healing.Serves || environment.Peers.ConnectedSince(state.Lead) is null)
            return;
        DateTimeOffset time = member.Clock.GetUtcNow();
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

    private void Save(StandbyNote note)
    {
        try
        {
            note.Write(environment.Files, member.Options.MemberDirectory);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            member.Log.Warn("failed to note up to which time this standby has the data", new LogField("error", failure.Message));
        }
    }

    private async Task SearchAsync()
    {
        if (_note is not { } note || note.ClusterId == member.ClusterId)
            return;
        PeerSurvey former = await note.SurveyAsync(member.Options, environment.Questions, member.StoppingToken);
        string[] lines = [.. former.Answers.Select(static answer => ForkLine(answer.Url))];
        foreach (string line in lines.Except(state.FormerMembers))
            member.Log.Warn(line, member.IdField);
        state.FormerMembers = lines;
    }

    private static string ForkLine(string url) =>
        $"the member at {url} is a fork: it runs with the data from before the take-over, and may serve clients. Stop it, move its data away, and let it join this cluster";
}
