using System.Diagnostics.CodeAnalysis;

namespace Tenet.Foundation.Certificates.Verification;

/// <summary>The result of verifying a certificate.</summary>
internal sealed class Verdict
{
    private Verdict(Certificate? leaf, string? problem) => (Leaf, Problem) = (leaf, problem);

    /// <summary>The certificate; null if it cannot be read.</summary>
    public Certificate? Leaf { get; }

    /// <summary>Why it is refused, in Go's words where Go has them.</summary>
    public string? Problem { get; }

    [MemberNotNullWhen(true, nameof(Leaf))]
    [MemberNotNullWhen(false, nameof(Problem))]
    public bool IsTrusted => Problem is null;

    public static Verdict Trusted(Certificate leaf) => new(leaf, null);

    public static Verdict Refused(Certificate? leaf, string problem) => new(leaf, $"tls: failed to verify certificate: {problem}");
}
