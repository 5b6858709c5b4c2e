using Tenet.Foundation;
using Tenet.Protocol.Tenetpb;
using Tenet.Raft;
using Tenet.State.Members;

namespace Tenet.Server.Features.Audit;

/// <summary>What happens to a machine or a member without a client's call (docs/reference/audit-log.md, machines and members).</summary>
/// <param name="Method">Its name in the audit log.</param>
/// <param name="Name">The name of the machine or member; empty if it is not known.</param>
/// <param name="PeerUrl">Its peer URL; empty if it is not known.</param>
internal sealed record AuditedAction(string Method, string Name, string PeerUrl)
{
    /// <summary>The caller's address and port; empty if this member acts by itself.</summary>
    public string Address { get; init; } = "";

    public string TokenId { get; init; } = "";

    public MemberId? Member { get; init; }

    public string Detail { get; init; } = "";

    /// <summary>A machine shows a token. The token's secret is left out.</summary>
    public static AuditedAction Join(JoinRequest request, string caller) => new("tenet-join/1", request.Machine?.Name ?? "", request.Machine?.PeerUrl ?? "")
    {
        Address = caller,
        TokenId = request.TokenId,
        Detail = request.Machine is { Standby: true } ? "standby" : "",
    };

    /// <summary>A machine gets new certificates.</summary>
    public static AuditedAction Renewal(string name, string peerUrl) => new("machine/renew", name, peerUrl);

    /// <summary>A machine gets a new peer URL.</summary>
    public static AuditedAction Move(string name, string from, string to) => new("machine/move", name, to) { Detail = $"from {from}" };

    /// <summary>A member changes the membership by itself.</summary>
    public static AuditedAction Change(ConfChange change, ClusterMember? before, ClusterMember? after)
    {
        string method = change.Type switch
        {
            ConfChangeType.RemoveNode => "member/remove",
            ConfChangeType.UpdateNode => "member/update",
            ConfChangeType.AddNode when before is { IsLearner: true } => "member/promote",
            _ => "member/add",
        };
        ClusterMember? changed = after ?? before;
        return new AuditedAction(method, changed?.Name ?? "", string.Join(',', changed?.PeerUrls ?? []))
        {
            Member = new MemberId(change.NodeId),
            Detail = change.Type == ConfChangeType.AddLearnerNode ? "learner" : "",
        };
    }

    public void Write(AuditLine line)
    {
        if (Member is { } id)
            line.Json.WriteString("target_member"u8, id.ToString());
        WriteKnown(line, "target_name"u8, Name);
        WriteKnown(line, "peer_url"u8, PeerUrl);
        WriteKnown(line, "token_id"u8, TokenId);
        WriteKnown(line, "detail"u8, Detail);
    }

    private static void WriteKnown(AuditLine line, ReadOnlySpan<byte> name, string text)
    {
        if (text.Length > 0)
            line.Text(name, text);
    }
}
