using System.Text;

namespace Tenet.Raft.Membership;

/// <summary>Formats configuration changes for log lines.</summary>
internal static class ConfChangeText
{
    /// <summary>The whole change in one line.</summary>
    public static string Describe(ConfChangeV2 change)
    {
        StringBuilder text = new($"transition:ConfChangeTransition{change.Transition ?? ConfChangeTransition.Auto}");
        foreach (ConfChangeSingle single in change.Changes)
            text.Append($" changes:{{type:ConfChange{single.Type} node_id:{single.NodeId}}}");
        if (!change.Context.IsEmpty)
            text.Append(" context:").Append(QuotedBytes.Format(change.Context.Span));
        return text.ToString();
    }
}
