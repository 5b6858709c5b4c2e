namespace Tenet.Simulation.Calls;

/// <summary>Who a client is while authentication is on.</summary>
/// <param name="User">Its user; empty for nobody.</param>
/// <param name="HasCertificate">True if a certificate names the user, so that it needs no login.</param>
internal sealed record Credentials(string User, bool HasCertificate = false)
{
    /// <summary>For clients that must get through while the cluster has no quorum for a login.</summary>
    public static Credentials RootCertificate { get; } = new("root", HasCertificate: true);

    public static Credentials Nobody { get; } = new("");

    public bool LogsIn => !HasCertificate && User.Length > 0;

    public string Password => $"password of {User}";
}
