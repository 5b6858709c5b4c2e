using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Past.Reading;
using Tenet.Client.Past.Selecting;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Ctl.Times;
using Tenet.Ctl.Usage;
using Pair = Tenet.Protocol.Mvccpb.KeyValue;

namespace Tenet.Ctl.Recipes;

/// <summary>Shows who holds locks and leads elections, and who waits.</summary>
internal static class LockQueues
{
    private const int PlacesMax = 100_000;
    private const int HolderBytesMax = 200;

    /// <summary>Lists the queues of a name and of all names below it.</summary>
    /// <exception cref="CommandException">The keys cannot be read.</exception>
    public static async Task<int> ShowAsync(Session session, string name)
    {
        session.Display.RequireOwnFormat();
        ByteString prefix = Keys.Bytes.Of(name.Length == 0 || name.EndsWith('/') ? name : name + "/");
        List<Place> places = [.. (await session.ReadPastAsync(link => ReadAsync(link, prefix))).GroupBy(static place => (place.Name, place.Queue)).SelectMany(InTurn)];
        session.Display.Show(new Report
        {
            Simple = output => output.Line(places.Count == 0 ? $"Nobody holds a lock at or below {GoQuote.Text(name)}." : string.Join('\n', Table(places))),
            Json = json => WriteJson(json, places),
        });
        return ExitCode.Success;
    }

    /// <returns>The words " by HOLDER"; nothing if the holder is not known.</returns>
    public static async Task<string> ByWhomAsync(Session session, string name)
    {
        try
        {
            KeyValue? holder = await session.Client.Elections.LeaderAsync(name, session.Cancellation);
            return holder is null ? "" : $" by {HolderOf(holder.Value.Span) ?? $"the lease {holder.LeaseId:x}"}";
        }
        catch (CallException)
        {
            // The exit code must still say that the lock was taken.
            return "";
        }
    }

    /// <summary>etcdctl and Go's client leave the value of a lock empty.</summary>
    private static string? HolderOf(ReadOnlySpan<byte> value) => value.IsEmpty ? null : PrintedText.Name(value[..Math.Min(value.Length, HolderBytesMax)]);

    private static async Task<List<Place>> ReadAsync(ClusterLink link, ByteString prefix)
    {
        List<Place> places = [];
        KeySpan range = KeySpan.Prefix(prefix);
        await foreach (Pair pair in new KeyPages(link, range).ReadAsync((await link.HeaderAsync(new(range))).Revision))
        {
            if (LockKey.Of(pair.Key.Memory, pair.Lease) is not { } key)
                continue;
            if (places.Count == PlacesMax)
                throw new CommandException(ExitCode.Error, $"more than {PlacesMax:N0} clients hold locks there, or wait for them. Give a longer name");
            places.Add(new(PrintedText.Name(key.Name.Span), key.Kind, HolderOf(pair.Value.Span), pair.Lease, pair.CreateRevision));
        }

        return places;
    }

    /// <summary>The oldest key holds a lock, and readers share it until a writer comes. Only a semaphore's users know how many places it has.</summary>
    private static IEnumerable<Place> InTurn(IEnumerable<Place> queue)
    {
        bool isFirst = true;
        bool areAllReaders = true;
        foreach (Place place in queue.OrderBy(static place => place.Revision))
        {
            areAllReaders &= place.Kind == LockKind.Reader;
            string waiting = place.Kind == LockKind.Semaphore ? "holds or waits" : "waits";
            yield return place with { State = isFirst || areAllReaders ? "holds" : waiting };
            isFirst = false;
        }
    }

    private static IEnumerable<string> Table(List<Place> places)
    {
        string[][] rows = [.. places.Select(static place => (string[])[place.Name, place.KindText, place.State, place.Holder ?? "-", $"{place.Lease:x}"])];
        return new Grid(["NAME", "KIND", "STATE", "WHO", "LEASE"], rows, [0, 1, 2, 3, 4]).Lines(rows.Length, width: 4_000);
    }

    private static void WriteJson(GoJsonWriter json, List<Place> places)
    {
        json.BeginArray();
        foreach (Place place in places)
        {
            json.BeginObject().Name("name").Text(place.Name).Name("kind").Text(place.KindText).Name("state").Text(place.State).Name("who").Text(place.Holder ?? "");
            json.Name("lease").Text($"{place.Lease:x}").Name("create_revision").Number(place.Revision).EndObject();
        }

        json.EndArray();
    }

    /// <summary>One client in a queue. The texts are safe for a terminal.</summary>
    private sealed record Place(string Name, LockKind Kind, string? Holder, long Lease, long Revision)
    {
        public string State { get; init; } = "";

        /// <summary>Readers and writers wait for each other, and no other kinds do.</summary>
        public LockKind Queue => Kind == LockKind.Reader ? LockKind.Writer : Kind;

        public string KindText => Kind.ToString().ToLowerInvariant();
    }
}
