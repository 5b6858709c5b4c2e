using System.Globalization;

namespace Tenet.Foundation.Certificates.Verification;

/// <summary>One search for a valid path from a leaf to a trusted certificate. A path that fails does not end it: another may hold.</summary>
/// <param name="trusted">Any of them ends a path, whether it is a root or not.</param>
/// <param name="sent">What came with the leaf, in any order. None of it is trusted.</param>
/// <param name="usage">The extended key usage that every certificate of the path must allow.</param>
/// <param name="time">The time at which every certificate of the path must be valid; null for any time.</param>
internal sealed class PathSearch(IReadOnlyList<Certificate> trusted, IReadOnlyList<Certificate> sent, string usage, DateTimeOffset? time)
{
    public const string UnknownAuthority = "x509: certificate signed by unknown authority";

    // A stranger chooses what is sent, so the work is bounded.
    private const int IssuersMax = 100;
    private const long NameComparisonsMax = 250_000;

    private const string AnyUsage = "2.5.29.37.0";

    private readonly List<Certificate> _path = [];
    private int _issuers;
    private long _nameComparisons;

    // The reasons for the caller, the most telling first: about a whole path, about a true issuer, about one with the issuer's name.
    private string? _ofPath;
    private string? _ofIssuer;
    private string? _ofNamesake;

    /// <summary>Gets the reason why there is no path; null if there is one.</summary>
    public string? Problem(Certificate leaf)
    {
        if (OwnProblem(leaf) is { } problem)
            return problem;
        _path.Add(leaf);
        if (trusted.Any(one => one.Raw.Span.SequenceEqual(leaf.Raw.Span)) ? IsPathValid() : Extend())
            return null;
        if (_issuers > IssuersMax)
            return "x509: signature check attempts limit reached while verifying certificate chain";
        return _ofPath ?? _ofIssuer ?? UnknownAuthority + _ofNamesake;
    }

    /// <returns>True if the path can be completed.</returns>
    private bool Extend()
    {
        Certificate last = _path[^1];
        return trusted.Where(last.NamesAsIssuer).Any(issuer => TryIssuer(issuer, isTrusted: true))
            || sent.Where(last.NamesAsIssuer).Any(issuer => TryIssuer(issuer, isTrusted: false));
    }

    private bool TryIssuer(Certificate issuer, bool isTrusted)
    {
        if (++_issuers > IssuersMax || _path.Exists(issuer.IsSamePartyAs))
            return false;
        if ((SignerProblem(issuer) ?? Signatures.Problem(_path[^1], issuer)) is { } doubt)
        {
            _ofNamesake ??= $" (possibly because of \"{doubt}\" while trying to verify candidate authority certificate \"{issuer.CommonName}\")";
            return false;
        }

        if ((OwnProblem(issuer) ?? PlaceProblem(issuer, isTrusted)) is { } problem)
        {
            _ofIssuer ??= $"{problem} (CA \"{issuer.CommonName}\")";
            return false;
        }

        _path.Add(issuer);
        bool found = isTrusted ? IsPathValid() : Extend();
        _path.RemoveAt(_path.Count - 1);
        return found;
    }

    private string? OwnProblem(Certificate certificate)
    {
        if (certificate.Extensions.HasUnknownCritical)
            return "x509: unhandled critical extension";
        if (time is not { } now || (now >= certificate.NotBefore && now <= certificate.NotAfter))
            return null;
        string bound = now < certificate.NotBefore ? $"before {Text(certificate.NotBefore)}" : $"after {Text(certificate.NotAfter)}";
        return $"x509: certificate has expired or is not yet valid: current time {Text(now)} is {bound}";
    }

    /// <summary>Certificates before version 3 cannot say that they are CAs.</summary>
    private static string? SignerProblem(Certificate issuer) => (issuer.Extensions.IsCa ?? issuer.Version < 3) && issuer.Extensions.MaySignCertificates
        ? null
        : "x509: invalid signature: parent certificate cannot sign this kind of certificate";

    private string? PlaceProblem(Certificate issuer, bool isTrusted)
    {
        if (!isTrusted && issuer.Extensions.IsCa != true)
            return "x509: certificate is not authorized to sign other certificates";
        return _path.Count - 1 > issuer.Extensions.PathLengthMax ? "x509: too many intermediates for path length constraint" : null;
    }

    private bool IsPathValid()
    {
        string? problem = PolicyProblem() ?? UsageProblem() ?? NameProblem();
        _ofPath ??= problem;
        return problem is null;
    }

    private string? PolicyProblem() => PathPolicies.AreValid(_path) ? null : "x509: no valid chains built: invalid policies";

    private string? UsageProblem() => _path.TrueForAll(one => one.Extensions.Usages is var usages && (usages.Count == 0 || usages.Contains(usage) || usages.Contains(AnyUsage)))
        ? null
        : "x509: certificate specifies an incompatible key usage";

    private string? NameProblem()
    {
        for (int above = 1; above < _path.Count; above++)
        {
            if (_path[above].Extensions.Constraints is not { } constraints)
                continue;
            foreach (Certificate below in _path.Take(above))
            {
                _nameComparisons += (long)constraints.Count * below.Names.Count;
                if (_nameComparisons > NameComparisonsMax)
                    return "x509: too many name constraints";
                if (constraints.Problem(below.Names) is { } problem)
                    return $"x509: a root or intermediate certificate is not authorized to sign for this name: {problem}";
            }
        }

        return null;
    }

    private static string Text(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
}
