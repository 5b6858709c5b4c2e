using Google.Protobuf;
using Tenet.Offline.Space;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Space;

/// <summary>Decides which deletions are too dangerous to print for pasting.</summary>
internal static class DeletionRisk
{
    private const double NearlyAll = 0.9;

    /// <summary>The prefixes of Kubernetes and OpenShift. Under any other <c>--etcd-prefix</c>, only the values show whose they are.</summary>
    private static readonly string[] Roots = ["/registry/", "/kubernetes.io/", "/openshift.io/"];

    /// <summary>Says why no command deletes a prefix; null if one may.</summary>
    /// <param name="prefix">The keys to delete.</param>
    /// <param name="total">All keys.</param>
    /// <param name="sample">The value of one of the keys to delete; null if none could be read.</param>
    public static string? Of(SpaceRow prefix, SpaceRow total, ByteString? sample)
    {
        (string name, string shown) = (prefix.Name.ToStringUtf8(), SpaceText.Name(prefix.Name));
        // Events expire anyway, and no controller depends on them.
        if (Roots.Any(root => name.StartsWith(root + "events/", StringComparison.Ordinal)))
            return null;
        if (Roots.Any(root => Overlap(root, name)) || (sample is not null && IsObject(sample.Span)))
            return $"{shown} seems to have objects of Kubernetes. Delete those only with kubectl, so that their controllers can clean up.";
        if (prefix.Keys >= NearlyAll * total.Keys)
            return $"{shown} has nearly all keys, so no command that deletes it is shown.";
        return sample is null ? $"No key of {shown} could be read to see what it is, so no command that deletes it is shown." : null;
    }

    private static bool Overlap(string one, string other) => one.StartsWith(other, StringComparison.Ordinal) || other.StartsWith(one, StringComparison.Ordinal);

    private static bool IsObject(ReadOnlySpan<byte> value) =>
        value.StartsWith("k8s\0"u8) || value.StartsWith("k8s:enc:"u8) || (value.IndexOf("apiVersion"u8) >= 0 && value.IndexOf("creationTimestamp"u8) >= 0);
}
