using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Certificates.Verification;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;

namespace Tenet.Server.Tests.Pki;

/// <summary>The clock stands still, so everything happens in one millisecond.</summary>
public sealed class RevokedCertificatesTests
{
    private static readonly DateTimeOffset Now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly Authority Ca = Authority.Create("ours", Now, TimeSpan.FromDays(3650));

    private ClusterRecord _record = new() { Ca = Recorded(Ca) };

    [Fact]
    public void A_revocation_ends_all_earlier_files_of_one_user_whatever_the_clock_says()
    {
        Certificate[] earlier = [IssueAsOlder("app"), .. Enumerable.Range(0, UserCertificates.ListedMax + 1).Select(_ => Issue("app"))];
        Certificate other = Issue("other");
        Assert.DoesNotContain(earlier, IsRevoked);
        UserCertificates.Revoke(_record, "app", Now.AddHours(-1));
        Assert.DoesNotContain([Issue("app"), other], IsRevoked);
        Assert.All(earlier, one => Assert.True(IsRevoked(one)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_namesake_does_not_bring_back_the_files_of_a_deleted_user(bool allRevoke)
    {
        _record.Machines.Add(new RecordedMachine { Revokes = allRevoke });
        Certificate[] lost = [IssueAsOlder("app"), Issue("app")];
        UserCertificates.Tidy(_record, static _ => false, Now);
        Assert.Equal(allRevoke ? 0 : 1, _record.Holders.Count);
        Assert.All(lost, one => Assert.True(IsRevoked(one)));
        _ = allRevoke ? Issue("app") : IssueAsOlder("app");
        Assert.All(lost, one => Assert.True(IsRevoked(one)));
    }

    [Fact]
    public void A_member_that_lags_accepts_new_users_and_new_machines()
    {
        ClusterRecord before = _record.Clone();
        Certificate[] later = [Issue("app"), Join("n1", revokes: true)];
        _record = before;
        Assert.DoesNotContain(later, IsRevoked);
    }

    [Fact]
    public void A_revocation_after_a_restore_ends_files_that_the_record_has_lost()
    {
        ClusterRecord saved = _record.Clone();
        Certificate lost = Issue("app");
        _record = saved;
        UserCertificates.Revoke(_record, "app", Now.AddMinutes(1));
        Assert.False(IsRevoked(Issue("app")));
        Assert.True(IsRevoked(lost));
    }

    [Fact]
    public void A_machine_that_leaves_takes_its_certificates_along_and_no_persons()
    {
        Certificate peer = Join("n1", revokes: true);
        Certificate root = Sign("root", 90, new StampedSerial(0, StampedSerial.OwnerOf(_record.Machines[0].Key)));
        Certificate[] older = [Join("n2", revokes: false), Sign("root", 90)];
        Certificate[] persons = [IssueAsOlder("root"), Issue("root")];
        _record.Machines.RemoveAt(0);
        Assert.True(IsRevoked(peer) && IsRevoked(root));
        MachineKeys.Note(_record, Now);
        Assert.DoesNotContain(older, IsRevoked);

        _record = Successions.After(_record, new RecordedMachine { Key = "new" }, new RecordedSuccession { TimeMillis = Now.ToUnixTimeMilliseconds() });
        Assert.All(older, one => Assert.True(IsRevoked(one)));
        Assert.DoesNotContain(persons, IsRevoked);
    }

    [Fact]
    public void A_retired_CA_stays_refused_and_a_foreign_one_is_not_judged()
    {
        Certificate old = Issue("app");
        ClusterRecord other = new() { Ca = Recorded(Authority.Create("next", Now, TimeSpan.FromDays(1))), Stamp = _record.Stamp };
        Assert.True(new RevokedCertificates(other, new RevokedCertificates(_record)).Contains(old));
        Assert.False(new RevokedCertificates(other).Contains(old));
    }

    [Fact]
    public void Files_and_machines_that_come_and_go_do_not_fill_the_record()
    {
        int empty = _record.CalculateSize();
        for (int hour = 0; hour < 24; hour++)
            Issue("app");
        Assert.InRange(_record.CalculateSize() - empty, 1, 250);

        Certificate veteran = Join("n1", revokes: true);
        _record.Machines.AddRange(Enumerable.Range(0, MachineKeys.RevokedMax).Select(static i => new RecordedMachine { Key = $"{i}" }));
        MachineKeys.Note(_record, Now);
        _record.Machines.Drop(static machine => machine.Name != "n1");
        MachineKeys.Note(_record, Now);
        _record.Machines.Clear();
        MachineKeys.Note(_record, Now);
        Assert.Equal(MachineKeys.RevokedMax, _record.MachineKeys.Count);
        Assert.True(IsRevoked(veteran));
    }

    /// <summary>The sample has a user's certificates from before and after a revocation, and those of a removed machine and of a member.</summary>
    [Fact]
    public void A_stored_record_revokes_what_it_did()
    {
        string sample = Path.Combine(SourceTree.Root, "tests/Tenet.Server.Tests/Pki/Version1");
        _record = ClusterRecord.Parser.ParseChecked(File.ReadAllBytes($"{sample}/record").AsSpan(sizeof(uint)));
        IEnumerable<Certificate> certificates = PemBlocks.Decode(File.ReadAllText($"{sample}/certificates.crt"), "CERTIFICATE").Select(Certificate.Parse);
        Assert.Equal([true, false, true, true, false, false], certificates.Select(IsRevoked));
    }

    private static RecordedCa Recorded(Authority ca) => new() { Pin = ClusterCa.PinOf(ca.Certificate), Certificate = ca.Certificate, Expires = Now.AddDays(3650).ToUnixTimeSeconds() };

    private static Certificate Parse(string pem) => Certificate.Parse(PemBlocks.Decode(pem, "CERTIFICATE")[0]);

    private static Certificate Sign(string name, int days, StampedSerial? serial = null)
    {
        using ECDsa key = Authority.NewKey();
        return Parse(Ca.Issue(new Subject(name, [], IsClient: true), new PublicKey(key), Now, TimeSpan.FromDays(days), serial));
    }

    private bool IsRevoked(Certificate certificate) => new RevokedCertificates(_record).Contains(certificate);

    private Certificate Issue(string user)
    {
        using ECDsa key = Authority.NewKey();
        return Parse(UserCertificates.Issue(_record, Ca, new IssueRequest { User = user, PublicKey = ByteString.CopyFrom(key.ExportSubjectPublicKeyInfo()), Seconds = 3600 }, Now));
    }

    private Certificate IssueAsOlder(string user)
    {
        _record.Ca.Users.Add(user);
        return Sign(user, 3650);
    }

    private Certificate Join(string name, bool revokes)
    {
        Certificate peer = Sign(ClusterCa.PeerName, 90);
        _record.Machines.Add(new RecordedMachine { Name = name, PeerUrl = name, Key = ClusterCa.PinOfKey(peer.Key.Raw.Span), Revokes = revokes });
        MachineKeys.Note(_record, Now);
        return peer;
    }
}
