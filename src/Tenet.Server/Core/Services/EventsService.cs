using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Healing;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Members;

namespace Tenet.Server.Services;

/// <summary>tenetpb.Usage/Events: elections and healing, in sentences. It needs no leader.</summary>
internal sealed class EventsService(
    LocalMember member,
    IHealing healing,
    RecentEvents recentEvents,
    IFileSystem files,
    DamagedCopies copies,
    MemberStore members,
    MemberRequests requests)
{
    private const string Election = "election";
    private const string Healing = "healing";

    /// <summary>A healing ends with a restart, which forgets the events before it. Its report stays with the data that was set aside.</summary>
    private readonly Lazy<MemberEvent[]> _earlierHealings = new(() => ReadReports(member, files, copies), LazyThreadSafetyMode.PublicationOnly);

    public ValueTask<EventsResponse> Events(EventsRequest request, CallContext context)
    {
        (RecentEvent[] events, DateTimeOffset since) = recentEvents.Read();
        HealingStep step = healing.Step;
        return new(new EventsResponse
        {
            Header = requests.Headers.New(),
            NowUnixNanos = UnixNanos.Of(member.Clock.GetUtcNow()),
            SinceUnixNanos = UnixNanos.Of(since),
            Events = { _earlierHealings.Value.Concat(events.Select(Describe)).Reverse() },
            Healing = step.State is HealingState.Healthy or HealingState.ConfirmingId ? "" : Text(step, healing.Database.Damage),
        });
    }

    private static MemberEvent[] ReadReports(LocalMember member, IFileSystem files, DamagedCopies copies)
    {
        try
        {
            return
            [
                .. copies.Names
                    .Select(name => (Name: name, Report: DamageReport.Read(files, Path.Combine(member.Options.DataDirectory, name))))
                    .Where(static copy => copy.Report?.FoundAt > DateTimeOffset.UnixEpoch)
                    .Select(static copy => New(copy.Report!.FoundAt, Healing, $"The member found damage and has healed: {copy.Report.Damage}. The damaged data is in {copy.Name}.")),
            ];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return [New(member.Clock.GetUtcNow(), Healing, $"The reports of earlier healings cannot be read: {failure.Message}")];
        }
    }

    private static MemberEvent New(DateTimeOffset time, string kind, string text) => new() { UnixNanos = UnixNanos.Of(time), Kind = kind, Text = text };

    private static string Text(HealingStep step, string? damage)
    {
        if (step.State == HealingState.Healthy)
            return "The member is healthy again.";
        string next = step.Next.Length > 0 ? $": {step.Next}" : "";
        return $"Healing is in the state {step.State.Name()}{next}." + (damage is null ? "" : $" The damage: {damage}.");
    }

    private MemberEvent Describe(RecentEvent recent) => recent switch
    {
        RecentEvent.Leader { After.Value: 0 } lost => New(lost.Time, Election, $"The leader {NameOf(lost.Before)} was lost."),
        RecentEvent.Leader found => New(found.Time, Election, $"{NameOf(found.After)} leads in term {found.Term}."),
        RecentEvent.Healing change => New(change.Time, Healing, Text(change.Step, change.Damage)),
        _ => throw new InvariantException($"an event of the type {recent.GetType().Name} has no text"),
    };

    private string NameOf(MemberId id) => members.Current.Find(id) is { Name.Length: > 0 } known ? known.Name : id.ToString();
}
