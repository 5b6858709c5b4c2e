using Tenet.Archive;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Tests.Support;
using Tenet.State.Backends;

namespace Tenet.Server.Tests.Archiving;

/// <summary>The writer restores from its archive, and its status and metrics tell the truth.</summary>
public sealed class ProofTests : ArchiveTestBase
{
    [Fact]
    public void The_archive_is_not_well_until_it_has_been_restored()
    {
        using TestMember member = Started();
        member.Put("k", "v");
        member.Stalled = "archive upkeep";
        member.RunFor(2 * Interval);
        Assert.NotEmpty(Status(member).Problems);
        Assert.Equal((0, 0), (Metric(member, "revision"), Metric(member, "last_proof_timestamp_seconds")));

        member.Stalled = null;
        member.RunFor(Interval);
        BackupStatusResponse status = Status(member);
        Assert.Empty(status.Problems);
        Assert.Equal([2, 2, 2, 2], new[] { status.Oldest, status.Archived, status.Copy, status.Proof }.Select(static point => point.Revision));
        Assert.InRange(member.Clock.GetUtcNow().ToUnixTimeSeconds() - Metric(member, "last_proof_timestamp_seconds"), 0, 11);
        Assert.DoesNotContain("archive-proof", Disk.List("/data/member"));
    }

    [Fact]
    [Trait("Run", "Long")]
    public void Each_day_has_a_proof_whatever_is_written_and_compacted()
    {
        using TestMember member = Started(Store, OftenCopied);
        SeededRandom random = new(4);
        long compacted = 0;
        for (int i = 0; i < 600; i++)
        {
            long revision = random.Chance(0.3) ? member.Delete($"k{random.Next(3)}").Header.Revision : member.Put($"k{random.Next(3)}", "v").Header.Revision;
            if (random.Chance(0.3) && revision > compacted)
                member.Run(member.Member.Kv.Compact(new CompactionRequest { Revision = compacted = revision }, member.Call));
            member.RunFor(TimeSpan.FromSeconds(2));
            Assert.Equal(0, Metric(member, "failing"));
        }

        Assert.InRange(Catalog().Proofs.Count, 15, 22);
        Assert.Empty(Status(member).Problems);
    }

    [Fact]
    public void A_restart_knows_the_last_proof_and_deletes_what_is_left_of_one()
    {
        using (TestMember first = Started())
            PutSpaced(first, "a", "b");
        Disk.CreateDirectory("/data/member/archive-proof");
        using TestMember second = Started();
        second.RunFor(2 * Interval);
        Assert.Empty(Status(second).Problems);
        Assert.Single(Catalog().Proofs);
        Assert.DoesNotContain("archive-proof", Disk.List("/data/member"));
    }

    [Fact]
    public void A_copy_that_is_damaged_on_its_way_is_found_and_replaced_at_once()
    {
        FailingStore store = new(Store);
        using TestMember member = Started(store);
        store.BeforeRead = name =>
        {
            if (ObjectName.Parse(name)?.Kind != ObjectKind.Base)
                return;
            store.BeforeRead = null;
            _ = Damage(name, new SeededRandom(1));
        };
        PutSpaced(member, "a", "b", "c");
        Assert.Single(member.Log.Lines, static line => line.Contains("failed to restore from the archive", StringComparison.Ordinal));
        Assert.Equal(2, Catalog().Bases.Count);
        Assert.Empty(Status(member).Problems);
    }

    [Fact]
    public void A_copy_with_valid_checksums_and_other_data_fails_the_proof()
    {
        FailingStore store = new(Store);
        using TestMember member = Started(store);
        member.Put("k", "right");
        store.BeforeRead = name =>
        {
            if (ObjectName.Parse(name) is not { Kind: ObjectKind.Base } copy)
                return;
            (store.BeforeRead, store.RefusesWrite) = (null, "/base/");
            Falsify(copy);
        };
        member.RunFor(3 * Interval);
        Assert.Contains(Status(member).Problems, static problem => problem.Contains("has the hash", StringComparison.Ordinal));
        Assert.Equal((1, 0), (Metric(member, "failing"), Metric(member, "last_proof_timestamp_seconds")));
    }

    [Fact]
    public void Copies_that_fail_stay_in_the_metrics_while_entries_are_written()
    {
        FailingStore store = new(Store);
        using TestMember member = Started(store, OftenCopied);
        member.RunFor(2 * Interval);
        double copied = Metric(member, "last_copy_timestamp_seconds");
        store.RefusesWrite = "/base/";
        member.RunFor(TimeSpan.FromMinutes(1));
        foreach (string value in Values(10))
        {
            PutSpaced(member, value);
            Assert.Equal((1, copied), (Metric(member, "failing"), Metric(member, "last_copy_timestamp_seconds")));
        }

        Assert.Contains("refuses this object", member.Refused(() => member.Member.CallAsync(Routes.BackupCopy, new BackupCopyRequest(), member.Call)).Message, StringComparison.Ordinal);
        store.RefusesWrite = null;
        Assert.Equal(11, CopyNow(member).Copy.Revision);
        Assert.Equal(0, Metric(member, "failing"));
    }

    [Fact]
    public void A_proof_does_not_begin_without_the_space_for_it()
    {
        using TestMember member = Started();
        Disk.CapacityBytes = Disk.OccupiedBytes + (100 << 20);
        PutSpaced(member, "a", "b");
        Assert.Contains("free in /data/member", Assert.Single(Status(member).Problems), StringComparison.Ordinal);
        Assert.Equal((0, 0), (Metric(member, "failing"), Metric(member, "last_proof_timestamp_seconds")));

        Disk.CapacityBytes = long.MaxValue;
        member.RunFor(Look + TimeSpan.FromMinutes(1));
        Assert.Empty(Status(member).Problems);
    }

    [Fact]
    public void A_copy_leaves_the_last_space_of_a_directory_to_the_entries()
    {
        using TestMember member = Started();
        PutSpaced(member, "a");
        Disk.CapacityBytes = Disk.OccupiedBytes + (10 << 20);
        PutSpaced(member, "b");
        Assert.Contains("free in /archive", member.Refused(() => member.Member.CallAsync(Routes.BackupCopy, new BackupCopyRequest(), member.Call)).Message, StringComparison.Ordinal);
        PutSpaced(member, "c");
        Assert.Contains(Catalog().Entries, static each => each.Last.Revision == 4);
    }

    [Fact]
    public void A_proof_does_not_begin_without_the_memory_for_it()
    {
        using TestMember member = Started(Store, static options => options with { MemoryLimit = 64 << 20 });
        for (int i = 0; i < 200; i++)
            member.Put($"k{i}", "v");
        member.RunFor(2 * Interval);
        Assert.Contains("raise its memory limit", Assert.Single(Status(member).Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void Only_root_sees_the_status_and_asks_for_a_copy()
    {
        using TestMember member = Started();
        member.Run(member.Member.Auth.UserAdd(new AuthUserAddRequest { Name = "root", Options = new() { NoPassword = true } }, member.Call));
        member.Run(member.Member.Auth.UserGrantRole(new AuthUserGrantRoleRequest { User = "root", Role = "root" }, member.Call));
        member.Run(member.Member.Auth.AuthEnable(new AuthEnableRequest(), member.Call));
        member.RunFor(2 * Interval);
        EtcdError[] refusals =
        [
            member.Refused(() => member.Member.CallAsync(Routes.BackupStatus, new(), member.Call)),
            member.Refused(() => member.Member.CallAsync(Routes.BackupCopy, new(), member.Call)),
        ];
        Assert.All(refusals, static refusal => Assert.Equal("etcdserver: user name is empty", refusal.Message));
    }

    /// <summary>Writes a copy again with one more key.</summary>
    private void Falsify(ObjectName copy)
    {
        using ArchiveObject content = Objects.Open(copy, default);
        using Made made = Make(new ArchiveTarget(null, null, copy.Last.Index));
        byte[] revision = new byte[State.Mvcc.Revision.KeyLength];
        new State.Mvcc.Revision(copy.Last.Revision, 1).Write(revision);
        Protocol.Mvccpb.KeyValue record = new() { Key = Google.Protobuf.ByteString.CopyFromUtf8("wrong"), CreateRevision = copy.Last.Revision, ModRevision = copy.Last.Revision, Version = 1 };
        made.Backend.Put(Bucket.Key, revision, Google.Protobuf.MessageExtensions.ToByteArray(record));
        made.Backend.CommitNow();
        using BackendImage image = made.Backend.OpenImage();
        byte[] database = new byte[image.Length];
        image.Read(database);
        Objects.Write(copy, content.Header, body => body.Write(database), default);
    }
}
