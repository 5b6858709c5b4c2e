using System.Text;

namespace Tenet.Undo.Kubernetes;

/// <summary>The layout of an API server's keys: <c>[GROUP/]RESOURCE/[NAMESPACE/]NAME</c>. A group has a dot, a resource has none, and no name has a slash.</summary>
internal static class KubernetesKeys
{
    /// <summary>Whether a key is that of a namespace's own object, or of an object in it.</summary>
    /// <param name="keyBelowRoot">The key without <c>/registry/</c>.</param>
    /// <param name="name">The namespace.</param>
    public static bool IsInNamespace(ReadOnlySpan<byte> keyBelowRoot, string name)
    {
        ReadOnlySpan<byte> found = NamespaceOf(keyBelowRoot);
        return !found.IsEmpty && Ascii.Equals(found, name);
    }

    private static ReadOnlySpan<byte> NamespaceOf(ReadOnlySpan<byte> rest)
    {
        ReadOnlySpan<byte> first = TakeFolder(ref rest);
        if (first.SequenceEqual("namespaces"u8))
            return IsName(rest) ? rest : [];

        // Services are below services/specs, and Endpoints below services/endpoints.
        if (first.Contains((byte)'.') || first.SequenceEqual("services"u8))
            TakeFolder(ref rest);
        ReadOnlySpan<byte> space = TakeFolder(ref rest);
        return IsName(rest) && !first.IsEmpty ? space : [];
    }

    private static bool IsName(ReadOnlySpan<byte> text) => !text.IsEmpty && !text.Contains((byte)'/');

    /// <summary>Takes what is before the next slash; nothing if there is none.</summary>
    private static ReadOnlySpan<byte> TakeFolder(scoped ref ReadOnlySpan<byte> rest)
    {
        int slash = rest.IndexOf((byte)'/');
        ReadOnlySpan<byte> folder = rest[..Math.Max(slash, 0)];
        rest = rest[(slash + 1)..];
        return folder;
    }
}
