using System.Text.Json;
using Google.Protobuf;
using Tenet.Archive;
using Tenet.Client.Past.Changes;
using Tenet.CommandLine;
using Tenet.Offline.Archives;
using Tenet.Protocol.Mvccpb;

namespace Tenet.Utl.Backups;

/// <summary><c>backup get</c> and <c>backup diff</c>. In JSON, keys and values are in base64, as etcdctl prints them.</summary>
internal static class BackupReading
{
    public static Command Get(BackupFlags flags)
    {
        Command command = new("get <key>", "Prints a key as it was")
        {
            Example = "tenetutl backup get /app/name --at 2d --backup-url file:///mnt/backup",
            CheckArguments = static arguments => arguments.Count == 1 ? null : "backup get needs one key",
        };
        Flag<string> at = command.Flags.Text("at", "", BackupFlags.MomentHelp);
        Flag<bool> prefix = command.Flags.Switch("prefix", false, "Print all keys with this prefix");
        command.Run = invocation => flags.RunAsync(invocation, (archive, _) =>
        {
            (ArchivedState state, IReadOnlyList<KeyValue> keys) = archive.Keys(ArchiveMoment.Target(at.Value), invocation.Arguments[0], prefix.Value);
            BackupFlags.Tell(invocation, "point", state.Point);
            if (flags.WantsJson)
                BackupFlags.WriteJson(invocation, json => WriteKeys(json, state, keys));
            else
                WriteKeys(invocation.Console, keys);
            return ExitCode.Success;
        });
        return command;
    }

    public static Command Diff(BackupFlags flags)
    {
        Command command = new("diff <prefix>", "Prints the keys that differ between two states")
        {
            Example = "tenetutl backup diff /app/ --from 2d --backup-url file:///mnt/backup",
            CheckArguments = static arguments => arguments.Count == 1 ? null : "backup diff needs one prefix",
        };
        Flag<string> from = command.Flags.Text("from", "", "Point, revision or time of the earlier state");
        from.IsRequired = true;
        Flag<string> to = command.Flags.Text("to", "", "Point, revision or time of the later state; the latest if not given");
        command.Run = invocation => flags.RunAsync(invocation, (archive, _) =>
        {
            (ArchiveTarget earlier, ArchiveTarget later) = (ArchiveMoment.Target(from.Value), ArchiveMoment.Target(to.Value));
            (ArchivedState first, IReadOnlyList<KeyValue> before) = archive.Keys(earlier, invocation.Arguments[0], prefix: true);
            (ArchivedState second, IReadOnlyList<KeyValue> after) = archive.Keys(later, invocation.Arguments[0], prefix: true);
            BackupFlags.Tell(invocation, "from", first.Point);
            BackupFlags.Tell(invocation, "  to", second.Point);
            if (flags.WantsJson)
                BackupFlags.WriteJson(invocation, json => WriteChanges(json, first, second, Changes(before, after)));
            else
                WriteChanges(invocation.Console.Out, Changes(before, after));
            return ExitCode.Success;
        });
        return command;
    }

    private static IEnumerable<Change> Changes(IReadOnlyList<KeyValue> earlier, IReadOnlyList<KeyValue> later)
    {
        Dictionary<ByteString, KeyValue> before = earlier.ToDictionary(static each => each.Key);
        Dictionary<ByteString, KeyValue> after = later.ToDictionary(static each => each.Key);
        return before.Keys.Union(after.Keys).OrderBy(static key => key.ToStringUtf8(), StringComparer.Ordinal)
            .Select(key => new Change(before.GetValueOrDefault(key), after.GetValueOrDefault(key)))
            .Where(static change => change.Kind != ChangeKind.Equal);
    }

    private static void WriteKeys(CommandConsole console, IReadOnlyList<KeyValue> keys)
    {
        foreach (KeyValue each in keys)
        {
            string key = RawText.Decode(each.Key.Span);
            console.Out.Line(console.OutputIsTerminal ? TerminalText.Name(key) : key);
            console.Out.Line(each.Value.Span);
        }
    }

    private static void WriteKeys(Utf8JsonWriter json, ArchivedState state, IReadOnlyList<KeyValue> keys)
    {
        BackupFlags.Write(json, "state", state);
        json.WriteStartArray("kvs");
        foreach (KeyValue each in keys)
        {
            json.WriteStartObject();
            json.WriteBase64String("key", each.Key.Span);
            json.WriteNumber("create_revision", each.CreateRevision);
            json.WriteNumber("mod_revision", each.ModRevision);
            json.WriteNumber("version", each.Version);
            json.WriteBase64String("value", each.Value.Span);
            if (each.Lease != 0)
                json.WriteNumber("lease", each.Lease);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void WriteChanges(OutputWriter output, IEnumerable<Change> changes)
    {
        foreach (Change change in changes)
        {
            (KeyValue? before, KeyValue? after) = change;
            string key = TerminalText.Safe(change.Key.ToStringUtf8());
            if (before is not null && before.Value != after?.Value)
                output.Line($"- {key} = {TerminalText.Safe(before.Value.ToStringUtf8())}");
            if (after is not null && after.Value != before?.Value)
                output.Line($"+ {key} = {TerminalText.Safe(after.Value.ToStringUtf8())}");
            if (before is not null && after is not null && before.Lease != after.Lease)
                output.Line($"~ {key}: {LeaseOf(before)} -> {LeaseOf(after)}");
        }
    }

    private static string LeaseOf(KeyValue key) => key.Lease == 0 ? "no lease" : $"lease {key.Lease:x16}";

    private static void WriteChanges(Utf8JsonWriter json, ArchivedState from, ArchivedState to, IEnumerable<Change> changes)
    {
        BackupFlags.Write(json, "from", from);
        BackupFlags.Write(json, "to", to);
        json.WriteStartArray("changes");
        foreach (Change change in changes)
        {
            json.WriteStartObject();
            json.WriteBase64String("key", change.Key.Span);
            WriteSide(json, "before", change.Before);
            WriteSide(json, "after", change.After);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void WriteSide(Utf8JsonWriter json, string name, KeyValue? key)
    {
        if (key is null)
            return;
        json.WriteBase64String(name, key.Value.Span);
        if (key.Lease != 0)
            json.WriteNumber($"{name}_lease", key.Lease);
    }
}
