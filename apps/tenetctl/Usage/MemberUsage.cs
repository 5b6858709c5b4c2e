using Google.Protobuf;
using Google.Protobuf.Collections;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Usage;

/// <summary>A member's latest sample, with the rates since the sample before.</summary>
internal sealed class MemberUsage
{
    private static readonly ByteString Other = ByteString.CopyFromUtf8(TallyTable.Other);

    /// <param name="latest">The latest sample.</param>
    /// <param name="earlier">The sample before, if there is one.</param>
    /// <param name="pause">The time between them by this machine's clock.</param>
    public MemberUsage(TopResponse latest, TopResponse? earlier, TimeSpan pause)
    {
        Latest = latest;
        if (earlier is not null)
        {
            HasRestarted = latest.UptimeNanos < earlier.UptimeNanos || latest.Header?.MemberId != earlier.Header?.MemberId;
            // The first moments after a start are too short to divide by.
            Seconds = HasRestarted ? Math.Max(latest.UptimeNanos / 1e9, pause.TotalSeconds) : (latest.UptimeNanos - earlier.UptimeNanos) / 1e9;
        }

        TopResponse start = earlier is null || HasRestarted ? new() : earlier;
        Callers = Rated(latest.Callers, start.Callers);
        Methods = Rated(latest.Methods, start.Methods);
        Prefixes = Rated(latest.Prefixes, start.Prefixes);
    }

    public TopResponse Latest { get; }

    /// <summary>True if the samples are from different processes. The rates are then those since the start.</summary>
    public bool HasRestarted { get; }

    /// <summary>The time that the rates cover; 0 if there are none.</summary>
    public double Seconds { get; }

    public IReadOnlyList<RatedRow> Callers { get; }

    public IReadOnlyList<RatedRow> Methods { get; }

    public IReadOnlyList<RatedRow> Prefixes { get; }

    private RatedRow[] Rated(RepeatedField<UsageRow> latest, RepeatedField<UsageRow> earlier)
    {
        if (Seconds <= 0)
            return [.. latest.Select(static row => new RatedRow(row, null))];

        Dictionary<ByteString, Amounts> unmatched = [];
        foreach (UsageRow row in earlier)
            unmatched[row.Name] = Amounts.Of(row);
        Amounts[] growth = new Amounts[latest.Count];
        for (int i = 0; i < latest.Count; i++)
        {
            Amounts totals = Amounts.Of(latest[i]);
            bool continues = unmatched.TryGetValue(latest[i].Name, out Amounts before) && !totals.HasLessThan(before);
            growth[i] = totals.Without(continues ? before : default);
            if (continues)
                unmatched.Remove(latest[i].Name);
        }

        // Rows that are gone or have started again were merged into "(other)". What they brought along is not new.
        return [.. latest.Select((row, i) => new RatedRow(row, (row.Name == Other ? unmatched.Values.Aggregate(growth[i], static (rest, old) => rest.Without(old)) : growth[i]).Per(Seconds)))];
    }
}
