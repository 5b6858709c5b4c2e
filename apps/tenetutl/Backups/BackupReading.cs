using System.Text.Json;
using Google.Protobuf;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Offline.Archives;
using Tenet.Protocol.Mvccpb;

namespace Tenet.Utl.Backups;

/// <summary><c>backup get</c> and <c>backup diff</c>. In JSON, keys and values are in base64, as etcdctl prints them.</summary>
internal static class BackupReading
{
    public static Command Get(BackupFlags flags)
    {
        Command command = new("get <key>", "Prints a key as it was") { CheckArguments = static arguments => arguments.Count == 1 ? null : "backup get needs one key" };
        Flag<string> at = command.Flags.Text("at", "", BackupFlags.MomentHelp);
        Flag<bool> prefix = command.Flags.Switch("prefix", false, "Print all keys with this prefix");
        command.Run = invocation => flags.RunAsync(invocation, (archive, _) =>
        {
            (ArchivePoint state, IReadOnlyList<KeyValue> keys) = archive.Keys(ArchiveMoment.Target(at.Value), invocation.Arguments[0], prefix.Value);
            if (flags.WantsJson)
                BackupFlags.WriteJson(invocation, json => WriteKeys(json, state, keys));
            else
                WriteKeys(invocation.Console.Out, keys);
            return ExitCode.Success;
        });
        return command;
    }

    public static Command Diff(BackupFlags flags)
    {
        Command command = new("diff <prefix>", "Prints the keys that differ between two states") { CheckArguments = static arguments => arguments.Count == 1 ? null : "backup diff needs one prefix" };
        Flag<string> from = command.Flags.Text("from", "", "Revision or time of the earlier state");
        from.IsRequired = true;
        Flag<string> to = command.Flags.Text("to", "", "Revision or time of the later state; the latest if not given");
        command.Run = invocation => flags.RunAsync(invocation, (archive, _) =>
        {
            (ArchiveTarget earlier, ArchiveTarget later) = (ArchiveMoment.Target(from.Value), ArchiveMoment.Target(to.Value));
            (ArchivePoint first, IReadOnlyList<KeyValue> before) = archive.Keys(earlier, invocation.Arguments[0], prefix: true);
            (ArchivePoint second, IReadOnlyList<KeyValue> after) = archive.Keys(later, invocation.Arguments[0], prefix: true);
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
        Dictionary<ByteString, ByteString> before = earlier.ToDictionary(static each => each.Key, static each => each.Value);
        Dictionary<ByteString, ByteString> after = later.ToDictionary(static each => each.Key, static each => each.Value);
        return before.Keys.Union(after.Keys).OrderBy(static key => key.ToStringUtf8(), StringComparer.Ordinal)
            .Select(key => new Change(key, before.GetValueOrDefault(key), after.GetValueOrDefault(key)))
            .Where(static change => !Equals(change.Before, change.After));
    }

    private static void WriteKeys(OutputWriter output, IReadOnlyList<KeyValue> keys)
    {
        foreach (KeyValue each in keys)
        {
            output.Line(each.Key.Span);
            output.Line(each.Value.Span);
        }
    }

    private static void WriteKeys(Utf8JsonWriter json, ArchivePoint state, IReadOnlyList<KeyValue> keys)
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
        foreach ((ByteString key, ByteString? before, ByteString? after) in changes)
        {
            if (before is not null)
                output.Line($"- {TerminalText.Safe(key.ToStringUtf8())} = {TerminalText.Safe(before.ToStringUtf8())}");
            if (after is not null)
                output.Line($"+ {TerminalText.Safe(key.ToStringUtf8())} = {TerminalText.Safe(after.ToStringUtf8())}");
        }
    }

    private static void WriteChanges(Utf8JsonWriter json, ArchivePoint from, ArchivePoint to, IEnumerable<Change> changes)
    {
        BackupFlags.Write(json, "from", from);
        BackupFlags.Write(json, "to", to);
        json.WriteStartArray("changes");
        foreach ((ByteString key, ByteString? before, ByteString? after) in changes)
        {
            json.WriteStartObject();
            json.WriteBase64String("key", key.Span);
            if (before is not null)
                json.WriteBase64String("before", before.Span);
            if (after is not null)
                json.WriteBase64String("after", after.Span);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    /// <summary>A key whose value differs. A value is null in a state that lacks the key.</summary>
    private sealed record Change(ByteString Key, ByteString? Before, ByteString? After);
}
