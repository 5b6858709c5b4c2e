using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Tenet.App.Machines;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Certificates.Verification;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Tests.Machines;

public sealed class RevocationsTests
{
    private static readonly DateTimeOffset Now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly Authority Ca = Authority.Create("ours", Now, TimeSpan.FromDays(3650));

    private readonly VirtualClock _clock = new(Now);
    private readonly ClusterRecord _record = new() { Revision = 1, Ca = new RecordedCa { Pin = "ours", Certificate = Ca.Certificate } };
    private readonly Revocations _revocations;
    private string? _removed;

    public RevocationsTests() => _revocations = new(record => [.. record.Machines.Where(machine => machine.Name == _removed)], _clock);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_removal_counts_at_once_and_lasts_if_the_record_follows(bool follows)
    {
        Certificate[] leaving = Join("n1");
        Certificate[] all = [.. leaving, .. Join("n2")];
        Assert.Empty(Refused(all));
        _removed = "n1";
        Assert.Equal(leaving, Refused(all));
        Assert.Same(_revocations.With(_record), _revocations.With(_record.Clone()));

        ClusterRecord next = new(_record) { Revision = 2 };
        next.Machines.RemoveAt(0);
        _revocations.With(follows ? next : null);
        _clock.Advance(2 * Revocations.AheadMax);
        Assert.Equal(follows ? leaving : [], Refused(all));
    }

    [Fact]
    public void A_machine_that_is_added_again_counts_again()
    {
        Certificate[] files = Join("n1");
        _removed = "n1";
        Assert.Equal(files, Refused(files));
        _removed = null;
        Assert.Empty(Refused(files));
    }

    private static Certificate Sign(string name, StampedSerial? serial)
    {
        using ECDsa key = Authority.NewKey();
        string pem = Ca.Issue(new Subject(name, [], IsClient: true), new PublicKey(key), Now, TimeSpan.FromDays(90), serial);
        return Certificate.Parse(PemBlocks.Decode(pem, "CERTIFICATE")[0]);
    }

    private Certificate[] Refused(Certificate[] shown) => [.. shown.Where(_revocations.With(_record)!.Contains)];

    private Certificate[] Join(string name)
    {
        Certificate peer = Sign(ClusterCa.PeerName, null);
        string key = ClusterCa.PinOfKey(peer.Key.Raw.Span);
        _record.Machines.Add(new RecordedMachine { Name = name, PeerUrl = name, Key = key, Revokes = true });
        MachineKeys.Note(_record, Now);
        return [peer, Sign("root", new StampedSerial(0, StampedSerial.OwnerOf(key)))];
    }
}
