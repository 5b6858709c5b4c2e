using Google.Protobuf;
using Tenet.Undo.Kubernetes;

namespace Tenet.Undo.Selecting;

/// <summary>The conditions on a key that no range can express.</summary>
/// <param name="Pattern">Null for any key.</param>
/// <param name="Namespace">A namespace of Kubernetes, and the API server's <c>--etcd-prefix</c> with a slash at its end.</param>
internal sealed record KeyFilter(KeyPattern? Pattern, (string Name, ByteString Root)? Namespace)
{
    public bool Passes(ByteString key) => Pattern?.Matches(key.Span) != false && IsInNamespace(key.Span);

    private bool IsInNamespace(ReadOnlySpan<byte> key) =>
        Namespace is not var (name, root) || (key.StartsWith(root.Span) && KubernetesKeys.IsInNamespace(key[root.Length..], name));
}
