using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Tenet.App.CommandLine;
using Tenet.CommandLine;
using Tenet.Foundation.Certificates.Verification;
using Tenet.Foundation.Logging;
using Tenet.Hosting.Settings;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;
using Tenet.Server.Pki;

namespace Tenet.App.Machines;

/// <summary>The member's side of <see cref="JoinProtocol"/>. Without a valid token or a machine's key, a caller gets nothing secret.</summary>
internal sealed class JoinServer(PkiDirectory files, IDictionary<string, string> settings, Func<Member?> running, ILog log)
{
    public async Task ServeAsync(Stream connection, string caller, CancellationToken cancellation)
    {
        ClusterRecord record = files.Record ?? throw new IOException("this machine has no copy of the cluster's record");
        await using SslStream stream = new(connection, leaveInnerStreamOpen: true);
        await stream.AuthenticateAsServerAsync(Options(), cancellation);
        await JoinProtocol.WriteAsync(stream, new JoinGreeting { Ca = record.Ca.Certificate, HasData = running() is not null }, cancellation);
        JoinRequest request = await JoinProtocol.ReadAsync(stream, JoinRequest.Parser, JoinProtocol.ShortBytesMax, cancellation);
        JoinResponse response = request.TokenId.Length > 0 ? await AdmitAsync(request, caller, cancellation) : Recognize(stream.RemoteCertificate, record);
        await JoinProtocol.WriteAsync(stream, response, cancellation);
    }

    /// <summary>It needs no quorum, because the caller may be the member that the quorum waits for.</summary>
    private JoinResponse Recognize(X509Certificate? shown, ClusterRecord record)
    {
        string? key = shown is X509Certificate2 certificate ? ClusterCa.PinOf(certificate.PublicKey) : null;

        // The record follows a removal a moment later. A member that still applies its log may not know all members.
        MachineRoll? roll = running() is { Ready.IsCompleted: true } member ? member.Machines : null;
        bool isKnown = record.Machines.Any(machine => machine.Key == key && roll?.Counts(machine) != false);
        return new JoinResponse { Record = isKnown ? record : new ClusterRecord { Revision = record.Revision } };
    }

    private bool WouldForceAgain()
    {
        FlagValues values = new() { AreFromFile = true };
        try
        {
            ConfigurationFile.Read(files[Path.Combine("..", MachineLayout.Configuration)], values);
            return values.Switch("force-new-cluster");
        }
        catch (FlagsRefusedException)
        {
            // The member is configured in another way.
            return false;
        }
    }

    private SslServerAuthenticationOptions Options() => new()
    {
        ServerCertificateContext = JoinProtocol.PairOf(files),
        ApplicationProtocols = [new(JoinProtocol.Name)],
        ClientCertificateRequired = true,
        CertificateChainPolicy = CertificateVerifier.HandshakePolicy(),
        AllowTlsResume = false,
#pragma warning disable CA5359 // A new machine has no certificate, and a returning one is known by its key.
        RemoteCertificateValidationCallback = static (_, _, _, _) => true,
#pragma warning restore CA5359
    };

    private async Task<JoinResponse> AdmitAsync(JoinRequest request, string caller, CancellationToken cancellation)
    {
        if (running() is not { Ready.IsCompleted: true, Status.Leader: not 0 } member)
            return new JoinResponse { Refusal = "this member is starting, or the cluster has no quorum", IsTransient = true };
        if (WouldForceAgain())
            return new JoinResponse { Refusal = "the member's configuration has force-new-cluster, so its next start would drop this machine. Take that line out" };
        try
        {
            ClusterRecord record = await member.Machines.AdmitAsync(request, cancellation);
            ByteString keys = ByteString.CopyFrom(await File.ReadAllBytesAsync(files[MachineLayout.ArchiveKeys], cancellation));
            return new JoinResponse { Record = record, ArchiveKeys = keys, ClusterId = member.Status.ClusterId, Settings = { settings } };
        }
        catch (RefusalException refusal)
        {
            log.Warn("refused a machine that wants to join", new("remote-addr", caller), new LogField("error", refusal.Message));
            member.Engine.Environment.Audit?.Deny(JoinProtocol.Name, caller, null, refusal.Message);
            bool isFinal = refusal.Error.Code is StatusCode.NotFound or StatusCode.FailedPrecondition or StatusCode.InvalidArgument or StatusCode.AlreadyExists;
            return new JoinResponse { Refusal = refusal.Message, IsTransient = !isFinal };
        }
    }
}
