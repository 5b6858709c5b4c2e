using System.Security.Cryptography;
using Google.Protobuf;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Certificates.Verification;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;
using Tenet.Server.Records;

namespace Tenet.Server.Tests.Pki;

/// <summary>What ends a user's files and what does not, and how many users the record takes.</summary>
public sealed class RecordedUsersTests
{
    private const long Hour = 3600;

    private readonly VirtualClock _clock = new();
    private readonly Authority _ca;
    private readonly ExpiredUsers _expired;
    private ClusterRecord _record;
    private ulong _restores;

    public RecordedUsersTests()
    {
        _ca = Authority.Create("ours", Now, TimeSpan.FromDays(3650));
        _expired = new ExpiredUsers(_clock);
        _record = new() { Ca = new() { Pin = ClusterCa.PinOf(_ca.Certificate), Certificate = _ca.Certificate, Expires = Now.AddDays(3650).ToUnixTimeSeconds() } };
    }

    private DateTimeOffset Now => _clock.GetUtcNow();

    [Fact]
    public void Files_wait_for_the_restore_that_brings_their_user_back()
    {
        Certificate app = Issue("app", Hour);
        RestoreWith();
        RestoreWith();
        Assert.True(IsRevoked(app));
        RestoreWith("app");
        Assert.False(IsRevoked(app));
        Assert.Equal(Hour, UserCertificates.ShortLived(_record).Select(static issued => issued.Expires - issued.Issued).Single());
    }

    [Fact]
    public void No_restore_undoes_a_deletion_a_revocation_or_a_namesake()
    {
        string[] users = ["deleted", "revoked", "revoked while absent", "namesake", "namesake of an older member"];
        Certificate[] ended = [.. users.Select(user => Issue(user, Hour))];
        UserCertificates.Revoke(_record, "revoked", Now);
        RestoreWith("deleted");
        UserCertificates.Revoke(_record, "revoked while absent", Now);
        Certificate fresh = Issue("namesake", Hour);

        // An older member changes the users and leaves the record alone.
        UserCertificates.Tidy(_record, static user => user.StartsWith("namesake", StringComparison.Ordinal), Now);
        RestoreWith(users);
        Array.ForEach(users, user => Issue(user, Hour));
        Assert.All(ended, one => Assert.True(IsRevoked(one), one.CommonName));
        Assert.False(IsRevoked(fresh));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_later_snapshot_brings_its_users_unless_that_would_lose_a_revocation(bool revokesBetween)
    {
        (Certificate first, Certificate second) = (Issue("first", Hour), Issue("second", Hour));
        ClusterRecord early = _record.Clone();
        _clock.Advance(TimeSpan.FromMinutes(2));
        Certificate late = Issue("late", Hour);
        UserCertificates.Revoke(_record, "first", Now);
        (ClusterRecord later, _record) = (_record, early);

        RestoreWith("first", "second");
        if (revokesBetween)
            UserCertificates.Revoke(_record, "second", Now.AddMinutes(-1));
        _record = AbsentUsers.WithLaterUsers(_record, later);
        RestoreWith("first", "second", "late");
        Issue("second", Hour);
        Assert.Equal([!revokesBetween, revokesBetween, revokesBetween], new[] { first, second, late }.Select(IsRevoked));
    }

    [Fact]
    public void Expired_users_leave_the_record_and_nothing_that_is_valid_or_revoked_changes()
    {
        Certificate revoked = Issue("revoked", 0);
        UserCertificates.Revoke(_record, "revoked", Now);
        Certificate[] valid = [Issue("lasting", 0), Issue("daily", 24 * Hour)];
        foreach (string user in (string[])["lasting", "daily", "revoked"])
        {
            for (int i = 0; i <= UserCertificates.ListedMax; i++)
                Issue(user, 1);
        }

        Issue("missed", 2 * Hour);
        AddUsers(1000, Hour);
        _expired.Forget(_record);
        _clock.Advance(TimeSpan.FromHours(3));
        _expired.Forget(_record);

        Assert.Equal((ExpiredUsers.RememberedMax / 2) + valid.Length, _record.Ca.Users.Count);
        Assert.InRange(RecordSize.OfUsers(_record), 1, 8 * 1024);
        Assert.Contains("missed", _record.Ca.Users);
        Assert.DoesNotContain(valid, IsRevoked);

        // As a member without revocations notes an issue.
        _record.Ca.Users.Add("revoked");
        Assert.False(IsRevoked(Issue("revoked", Hour)));
        Assert.True(IsRevoked(revoked));
    }

    [Theory]
    [InlineData(365 * 24, 0.9)]
    [InlineData(-2, 1.1)]
    public void A_wrong_clock_takes_no_user_out(int wrongHours, double hours)
    {
        AddUsers(200, Hour);
        _clock.WallOffset = TimeSpan.FromHours(wrongHours);
        _expired.Forget(_record);
        _clock.Advance(TimeSpan.FromHours(hours));
        _expired.Forget(_record);
        Assert.Equal(200, _record.Ca.Users.Count);
    }

    [Fact]
    public void Users_stop_at_a_limit_of_their_own_and_at_a_lower_one_beside_an_older_member()
    {
        int others = RecordSize.OfOthers(_record);
        AddUsers(30_000, Hour);
        Assert.InRange(RecordSize.OfOthers(_record), others, others + 16);
        Assert.Null(new UserLimit(_record).Take("new"));
        _record.Holders.Add(new RecordedHolder { User = new string('x', RecordSize.UsersMax / 2) });
        Assert.Equal(PkiErrors.TooManyUsers, new UserLimit(_record).Take("new"));
        Assert.Null(new UserLimit(_record).Take("ci-1"));

        UserCertificates.Unlist(_record, static _ => true);
        _record.Machines.Add(new RecordedMachine { Name = "n2" });
        AddUsers(2600, Hour);
        Assert.InRange(_record.CalculateSize(), 1, RecordSize.OthersMax - 4096);
        Assert.Contains("n2 runs an older version", new UserLimit(_record).Take("new")?.Message);
        Assert.Null(new UserLimit(_record).Take("ci-1"));
    }

    private bool IsRevoked(Certificate certificate) => new RevokedCertificates(_record).Contains(certificate);

    private Certificate Issue(string user, long seconds)
    {
        using ECDsa key = Authority.NewKey();
        IssueRequest request = new() { User = user, PublicKey = ByteString.CopyFrom(key.ExportSubjectPublicKeyInfo()), Seconds = seconds };
        return Certificate.Parse(PemBlocks.Decode(UserCertificates.Issue(_record, _ca, request, Now), "CERTIFICATE")[0]);
    }

    /// <summary>Copies one user's entries, because signing takes too long.</summary>
    private void AddUsers(int count, long seconds)
    {
        Issue("ci-0", seconds);
        (RecordedHolder holder, RecordedCertificate issued) = (_record.Holders[^1], _record.Ca.ShortLived[^1]);
        foreach (string user in Enumerable.Range(1, count - 1).Select(static i => $"ci-{i}"))
        {
            _record.Ca.Users.Add(user);
            _record.Ca.ShortLived.Add(new RecordedCertificate(issued) { User = user });
            _record.Holders.Add(new RecordedHolder(holder) { User = user });
        }
    }

    /// <summary>Restores data that has these users, and starts its member.</summary>
    private void RestoreWith(params string[] users)
    {
        _record = Successions.After(_record, new RecordedMachine { Key = "key", Revokes = true }, new RecordedSuccession { ClusterId = ++_restores });
        UserCertificates.Tidy(_record, users.Contains, Now);
    }
}
