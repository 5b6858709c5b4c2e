using Tenet.Protocol.Tenetpb;

namespace Tenet.Server.Features.Pki;

/// <summary>
/// Remembers the machines' keys. A key is revoked by leaving the record's machines, whoever drops it. An unknown key is accepted, because a member that lags
/// does not know its new leader's.
/// </summary>
internal static class MachineKeys
{
    /// <summary>How many revoked keys are remembered until their CA is retired.</summary>
    public const int RevokedMax = 200;

    /// <summary>An older machine's certificates last 90 days, by a clock that may be ahead.</summary>
    private static readonly TimeSpan UnstampedLifetime = TimeSpan.FromDays(91);

    public static IEnumerable<RecordedKey> Revoked(ClusterRecord record) => record.MachineKeys.Where(known => !record.Machines.Any(machine => machine.HasKey(known.Key)));

    /// <summary>True if the key is older than the CA. It stays beside an older machine, which would take the next key for a stranger's.</summary>
    public static bool IsDue(ClusterRecord record, string key) =>
        record.Machines.All(static machine => machine.Revokes) && record.MachineKeys.Any(known => known.Key == key && !known.IsRevoked && known.Ca != record.Ca.Pin);

    /// <summary>Call it before and after a change of the machines or the CA.</summary>
    public static void Note(ClusterRecord record, DateTimeOffset now)
    {
        if (record.Ca is null)
            return;
        foreach (RecordedMachine machine in record.Machines)
            NoteHeld(record, machine);
        RecordedKey[] revoked = [.. Revoked(record)];
        foreach (RecordedKey known in revoked)
            NoteRevoked(record, known, now);
        record.MachineKeys.Drop(known => known.IsRevoked && record.TrustedCas().All(ca => ca.Pin != known.Ca));
        foreach (RecordedKey oldest in Revoked(record).SkipLast(RevokedMax).ToArray())
            record.MachineKeys.Remove(oldest);
    }

    /// <summary>Takes back the machines whose members an operator has added again, as <c>member replace</c> does at the same address.</summary>
    public static void Readmit(ClusterRecord record, IEnumerable<string> addedUrls)
    {
        foreach (string url in addedUrls.Where(url => record.Machines.All(machine => machine.PeerUrl != url)))
        {
            if (Revoked(record).LastOrDefault(known => known.PeerUrl == url && known.Ca == record.Ca.Pin) is { } last)
                record.Machines.Add(new RecordedMachine { Name = last.Name, PeerUrl = url, Key = last.Key, RootKey = last.RootKey, Revokes = last.Revokes, Standby = last.Standby });
        }
    }

    private static void NoteHeld(ClusterRecord record, RecordedMachine machine)
    {
        RecordedKey known = Held(record, machine.Key);
        (known.Name, known.PeerUrl, known.Standby) = (machine.Name, machine.PeerUrl, machine.Standby);
        (known.RootKey, known.Revokes) = (machine.RootKey, machine.Revokes);
        if (machine.NextKey.Length > 0)
            Held(record, machine.NextKey).Revokes = true;
    }

    private static RecordedKey Held(ClusterRecord record, string key)
    {
        if (record.MachineKeys.All(known => known.Key != key))
            record.MachineKeys.Add(new RecordedKey { Key = key, Ca = record.Ca.Pin });
        RecordedKey held = record.MachineKeys.First(known => known.Key == key);
        held.IsRevoked = false;
        return held;
    }

    private static void NoteRevoked(ClusterRecord record, RecordedKey known, DateTimeOffset now)
    {
        if (record.Machines.Any(machine => machine.PeerUrl == known.PeerUrl))
            (known.Name, known.PeerUrl) = ("", "");
        if (known.IsRevoked)
            return;
        (known.IsRevoked, known.Ca) = (true, record.Ca.Pin);
        if (!known.Revokes)
            record.UnstampedRootsUntil = Math.Max(record.UnstampedRootsUntil, (now + UnstampedLifetime).ToUnixTimeSeconds());

        // The list is in the order of revocation, so a machine that has served for long is not forgotten first.
        record.MachineKeys.Remove(known);
        record.MachineKeys.Add(known);
    }
}
