using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;

namespace Tenet.Ctl.Output;

/// <summary>Writes the fields format: one line <c>"Name" : value</c> for each field.</summary>
internal sealed class FieldsWriter(OutputWriter output, bool isHex, Func<string, string> printed)
{
    /// <summary>Writes the header, if there is one. The revision is left out if it is 0.</summary>
    public void Header(ResponseHeader? header)
    {
        Identifier("ClusterID", header?.ClusterId ?? 0);
        Identifier("MemberID", header?.MemberId ?? 0);
        if (header?.Revision > 0)
            Value("Revision", header.Revision);
        Value("RaftTerm", header?.RaftTerm ?? 0);
    }

    /// <summary>Writes a key with its revisions and value.</summary>
    public void Pair(string prefix, KeyValue pair)
    {
        Quoted(prefix + "Key", pair.Key);
        Value(prefix + "CreateRevision", pair.CreateRevision);
        Value(prefix + "ModRevision", pair.ModRevision);
        Value(prefix + "Version", pair.Version);
        Quoted(prefix + "Value", pair.Value);
        Lease(prefix + "Lease", pair.Lease);
    }

    public void Value(string name, object value) => output.Line($"\"{name}\" : {(value is bool truth ? (truth ? "true" : "false") : value)}");

    /// <summary>Writes texts without quotes, as Go prints a list.</summary>
    public void List(string name, IEnumerable<string> texts) => Value(name, $"[{string.Join(' ', texts.Select(printed))}]");

    public void Quoted(string name, string text) => Value(name, GoQuote.Text(text));

    public void Quoted(string name, ByteString bytes) => Value(name, GoQuote.Bytes(bytes.Span));

    /// <summary>Writes a member or cluster ID.</summary>
    public void Identifier(string name, ulong identifier) => Value(name, isHex ? identifier.ToString("x") : identifier);

    /// <summary>Writes a lease ID.</summary>
    public void Lease(string name, long lease) => Value(name, isHex ? lease.ToString("x16") : lease);

    public void Line(string text) => output.Line(text);

    public void Blank() => output.Line();
}
