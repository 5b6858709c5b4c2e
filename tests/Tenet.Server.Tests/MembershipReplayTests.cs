using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Membershippb;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Server.Startup;
using Tenet.State.Members;
using ClusterMember = Tenet.State.Members.ClusterMember;
using DowngradeInfo = Tenet.State.Members.DowngradeInfo;

namespace Tenet.Server.Tests;

public sealed class MembershipReplayTests
{
    [Fact]
    public void A_start_reads_a_log_in_which_a_member_has_joined_that_the_database_does_not_have_yet()
    {
        ClusterView stored = new([new ClusterMember(1, ["http://127.0.0.1:1"], false, "old", [])], [], null, DowngradeInfo.None);
        ClusterMember joined = new(2, ["http://127.0.0.1:2"], false, "", []);
        InternalRaftRequest publication = new() { ClusterMemberAttrSet = new ClusterMemberAttrSetRequest { MemberID = 2, MemberAttributes = new() { Name = "new" } } };
        MembershipReplay replay = new(stored, new ConfState([1]), stored);

        replay.Apply(new Entry(2, 5, EntryType.ConfChange, RaftCodec.ToBytes(new ConfChange(7, ConfChangeType.AddNode, 2, MemberJson.Write(joined)))));
        replay.Apply(new Entry(2, 6, EntryType.Normal, publication.ToByteArray()));

        Assert.Equal("old", Assert.Single(replay.Cluster.Members).Name);
    }
}
