using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Foundation.Certificates.Verification;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Audit;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Machines;

/// <summary>The member's side of <see cref="JoinProtocol"/>. Without a valid token or a machine's key, a caller gets nothing secret.</summary>
internal sealed class JoinServer(Machine machine, IDictionary<string, string> settings, ILog log)
{
    private readonly Recognition _recognition = new(machine, TimeProvider.System, log);

    private AuditLog? Audit => machine.Options.AuditLog;

    public async Task ServeAsync(Stream connection, string caller, CancellationToken cancellation)
    {
        ClusterRecord record = machine.Files.Record ?? throw new IOException("this machine has no copy of the cluster's record");
        await using SslStream stream = new(connection, leaveInnerStreamOpen: true);
        await stream.AuthenticateAsServerAsync(Options(), cancellation);
        JoinGreeting greeting = new()
        {
            Ca = record.Ca.Certificate,
            HasData = machine.Running is not null,
            Process = machine.Process,
            CrossCertificates = { record.Ca.CrossCertificates() },
        };
        await JoinProtocol.WriteAsync(stream, greeting, cancellation);
        JoinRequest request = await JoinProtocol.ReadAsync(stream, JoinRequest.Parser, JoinProtocol.ShortBytesMax, cancellation);
        ShownMachine? shown = stream.RemoteCertificate is X509Certificate2 leaf ? new([leaf.RawData], request.CrossCertificates) : null;
        JoinResponse response = request.TokenId.Length > 0
            ? await AdmitAsync(request, AuditedAction.Join(request, caller), cancellation)
            : await _recognition.AnswerAsync(request, shown, caller, machine.Record ?? record, cancellation);
        await JoinProtocol.WriteAsync(stream, response, cancellation);
    }

    private SslServerAuthenticationOptions Options() => new()
    {
        ServerCertificateContext = JoinProtocol.PairOf(machine.Files),
        ApplicationProtocols = [new(JoinProtocol.Name)],
        ClientCertificateRequired = true,
        CertificateChainPolicy = CertificateVerifier.HandshakePolicy(),
        AllowTlsResume = false,
#pragma warning disable CA5359 // A new machine has no certificate, and a returning one is known by its key.
        RemoteCertificateValidationCallback = static (_, _, _, _) => true,
#pragma warning restore CA5359
    };

    private async Task<JoinResponse> AdmitAsync(JoinRequest request, AuditedAction join, CancellationToken cancellation)
    {
        if (machine.Connected is not { } member)
            return Refuse(join, AuditLog.Failed, "this member is starting, or the cluster has no quorum", isTransient: true);
        try
        {
            ClusterRecord record = await member.Machines.AdmitAsync(request, () => AnnounceAsync(join), cancellation);
            if (Audit is { } audit)
                await audit.RecordAnswerAsync(join with { Name = record.Machines.First(admitted => admitted.PeerUrl == request.Machine.PeerUrl).Name });
            ByteString keys = ByteString.CopyFrom(await File.ReadAllBytesAsync(machine.Files[MachineLayout.ArchiveKeys], cancellation));
            return new JoinResponse { Record = record, ArchiveKeys = keys, ClusterId = member.Status.ClusterId, Settings = { settings } };
        }
        catch (RefusalException refusal)
        {
            log.Warn("refused a machine that wants to join", new("remote-addr", join.Address), new LogField("error", refusal.Message));
            bool isFinal = refusal.Error.Code is StatusCode.NotFound or StatusCode.FailedPrecondition or StatusCode.InvalidArgument or StatusCode.AlreadyExists;
            string failed = AuditLog.ChangesNothing(refusal.Error) ? AuditLog.Failed : AuditLog.Unknown;
            return Refuse(join, isFinal ? AuditLog.Denied : failed, refusal.Message, isTransient: !isFinal);
        }
    }

    private async Task AnnounceAsync(AuditedAction join)
    {
        if (Audit is { } audit && await audit.RecordBeforeAsync(join) is { } refusal)
            throw refusal.ToException();
    }

    private JoinResponse Refuse(AuditedAction join, string outcome, string reason, bool isTransient)
    {
        Audit?.Record(join, outcome, reason);
        return new JoinResponse { Refusal = reason, IsTransient = isTransient };
    }
}
