namespace Tenet.Foundation.Certificates.Verification;

/// <summary>
/// Checks the certificate policies of a path (RFC 5280, 6.1). Any policy will do, so they matter only where a CA requires one, and the last level
/// of the standard's policy tree is all that must be kept.
/// </summary>
internal static class PathPolicies
{
    private const string Any = "2.5.29.32.0";

    /// <param name="path">From the leaf to the trusted certificate, whose own policies do not count.</param>
    public static bool AreValid(IReadOnlyList<Certificate> path)
    {
        HashSet<string> valid = [Any];

        // Each counts the certificates that may follow before its rule applies.
        (int required, int noMapping, int noAny) = (path.Count, path.Count, path.Count);
        for (int i = path.Count - 2; i >= 0; i--)
        {
            CertificateExtensions own = path[i].Extensions;
            bool isSelfIssued = path[i].NamesAsIssuer(path[i]);
            bool inheritsAll = own.Policies.Contains(Any) && (noAny > 0 || (isSelfIssued && i > 0));
            IEnumerable<string> named = own.Policies.Where(policy => policy != Any && (valid.Contains(policy) || valid.Contains(Any)));
            valid = inheritsAll ? [.. named, .. valid] : [.. named];
            if (i == 0)
                return valid.Count > 0 || (required > 1 && own.RequirePolicyAfter > 0);
            if (own.PolicyMappings.Any(static mapping => mapping.From == Any || mapping.To == Any))
                return false;
            valid = Mapped(valid, own.PolicyMappings, allowed: noMapping > 0);

            int step = isSelfIssued ? 0 : 1;
            required = Math.Min(required - step, own.RequirePolicyAfter);
            noMapping = Math.Min(noMapping - step, own.InhibitMappingAfter);
            noAny = Math.Min(noAny - step, own.InhibitAnyPolicyAfter);
        }

        return true;
    }

    /// <summary>Replaces each mapped policy by its new names, or drops it if mapping is not allowed.</summary>
    private static HashSet<string> Mapped(HashSet<string> valid, IReadOnlyList<(string From, string To)> mappings, bool allowed)
    {
        HashSet<string> next = [.. valid.Except(mappings.Select(static mapping => mapping.From))];
        if (allowed)
            next.UnionWith(mappings.Where(mapping => valid.Contains(mapping.From) || valid.Contains(Any)).Select(static mapping => mapping.To));
        return next;
    }
}
