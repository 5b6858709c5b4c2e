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

    /// <summary>A trusted certificate, followed by those that came with it.</summary>
    public IReadOnlyList<Certificate> Shown { get; private init; } = [];

    /// <summary>The extended key usage for which it is trusted.</summary>
    public string Usage { get; private init; } = "";

    [MemberNotNullWhen(true, nameof(Leaf))]
    [MemberNotNullWhen(false, nameof(Problem))]
    public bool IsTrusted => Problem is null;

    public static Verdict Trusted(Certificate leaf, IEnumerable<Certificate> sent, string usage) => new(leaf, null) { Shown = [leaf, .. sent], Usage = usage };

    public static Verdict Refused(Certificate? leaf, string problem) => new(leaf, $"tls: failed to verify certificate: {problem}");
}
