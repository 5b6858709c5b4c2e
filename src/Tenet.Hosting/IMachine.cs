using Tenet.Foundation.Certificates;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.Hosting;

/// <summary>A machine that looks after its own certificates. It outlives the member, which restarts to heal.</summary>
internal interface IMachine
{
    IMachineSecrets Secrets { get; }

    /// <summary>Answers joining and returning machines at the peer URLs.</summary>
    SideProtocol Joining { get; }

    /// <summary>Gets what the newest record of this machine revokes; null if it has none. Any thread.</summary>
    Func<IRevokedCertificates?> Revoked { get; }

    /// <summary>Gets each member as soon as it runs, which may be long before it has a quorum.</summary>
    void Attach(Member member);
}
