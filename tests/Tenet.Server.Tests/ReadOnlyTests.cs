using Tenet.Foundation.Files.Simulation;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests;

/// <summary>A member that shows a backup.</summary>
public sealed class ReadOnlyTests
{
    [Fact]
    public void Nothing_changes_and_leases_do_not_end()
    {
        SimFileSystem disk = new();
        using (TestMember member = TestMember.Started(disk))
        {
            member.Run(member.Member.Lease.LeaseGrant(new LeaseGrantRequest { ID = 7, TTL = 5 }, member.Call));
            member.Put("leased", "x", lease: 7);
        }

        using TestMember shown = TestMember.Started(disk, static options => options with { ReadOnly = true });
        shown.RunFor(TimeSpan.FromMinutes(1));
        Assert.Equal("x", shown.Get("leased"));
        foreach (Action change in new Action[]
        {
            () => shown.Put("leased", "y"),
            () => shown.Delete("leased"),
            () => shown.Run(shown.Member.Lease.LeaseRevoke(new LeaseRevokeRequest { ID = 7 }, shown.Call)),
            () => shown.Run(shown.Member.Auth.UserAdd(new AuthUserAddRequest { Name = "root", Options = new() { NoPassword = true } }, shown.Call)),
            () => shown.Run(shown.Member.Cluster.MemberAdd(new MemberAddRequest { PeerURLs = { "http://127.0.0.1:1" } }, shown.Call)),
        })
        {
            RefusalException refusal = Assert.Throws<RefusalException>(change);
            Assert.Equal("tenet: this member is read-only", refusal.Error.Message);
        }

        Assert.Equal("x", shown.Get("leased"));
    }

    [Fact]
    public void Users_roles_and_alarms_can_be_looked_at()
    {
        SimFileSystem disk = new();
        using (TestMember member = TestMember.Started(disk))
        {
            member.Run(member.Member.Auth.UserAdd(new AuthUserAddRequest { Name = "alice", Options = new() { NoPassword = true } }, member.Call));
            member.Run(member.Member.Auth.RoleAdd(new AuthRoleAddRequest { Name = "reader" }, member.Call));
        }

        using TestMember shown = TestMember.Started(disk, static options => options with { ReadOnly = true });
        Assert.Equal(["alice"], shown.Run(shown.Member.Auth.UserList(new AuthUserListRequest(), shown.Call)).Users);
        Assert.Equal(["reader"], shown.Run(shown.Member.Auth.RoleList(new AuthRoleListRequest(), shown.Call)).Roles);
        Assert.Empty(shown.Run(shown.Member.Auth.UserGet(new AuthUserGetRequest { Name = "alice" }, shown.Call)).Roles);
        Assert.Empty(shown.Run(shown.Member.Auth.RoleGet(new AuthRoleGetRequest { Role = "reader" }, shown.Call)).Perm);
        Assert.False(shown.Run(shown.Member.Auth.AuthStatus(new AuthStatusRequest(), shown.Call)).Enabled);
        Assert.Empty(shown.Run(shown.Member.Maintenance.Alarm(new AlarmRequest(), shown.Call)).Alarms);
    }
}
