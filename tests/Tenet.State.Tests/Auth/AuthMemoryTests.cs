using Tenet.Protocol.Authpb;
using Tenet.State.Auth;
using Tenet.State.Tests.Apply;
using Tenet.State.Tests.Mvcc;
using Kind = Tenet.Protocol.Authpb.Permission.Types.Type;

namespace Tenet.State.Tests.Auth;

public sealed class AuthMemoryTests
{
    [Theory]
    [InlineData(1_000, 1, 1, 5)]
    [InlineData(100, 2, 1, 2_000)]
    [InlineData(255, 8, 100, 30)]
    [InlineData(1, 1_000, 1, 5)]
    [InlineData(3, 2, 50, 2_000)]
    public void The_estimate_is_above_the_heap_that_is_used_but_not_twice_as_much(int users, int roles, int permissions, int nameLength)
    {
        long estimate = Fill(out AuthView view, users, roles, permissions, nameLength);
        long used = HeapSize.Of(view);

        Assert.InRange(estimate, used, 2 * used);
    }

    [Fact]
    public void The_estimate_is_the_same_after_a_restart_and_a_snapshot_and_ends_at_zero()
    {
        using StateFixture state = new();
        state.EnableWith("u", (Kind.Read, "a", "c"), (Kind.Readwrite, "a", "c"), (Kind.Write, "k", ""), (Kind.Read, "x", "\0"));
        Assert.Null(state.ChangePassword("u", "bG9uZ2VyIGhhc2g="));
        Assert.Null(state.RevokePermission("r", "k"));
        Assert.Null(state.AddUser("v", options: UserAddOptions.Parser.ParseFrom([0x08, 1, 0x10, 1])));
        Assert.Null(state.AddRole("gone"));
        Assert.Null(state.GrantRole("u", "gone"));
        Assert.Null(state.GrantRole("v", "gone"));
        Assert.Null(state.DeleteRole("gone"));
        long bytes = state.Auth.MemoryBytes;

        using StateFixture follower = new();
        Assert.Null(follower.AddUser("other"));
        follower.Install(state.Image(), state);
        using StateFixture restarted = state.Reopen();

        Assert.Equal((bytes, bytes), (follower.Auth.MemoryBytes, restarted.Auth.MemoryBytes));
        Assert.Null(restarted.Disable());
        Assert.Null(restarted.RevokeRole("u", "r"));
        Assert.Null(restarted.DeleteRole("r"));
        Assert.All(["root", "u", "v"], user => Assert.Null(restarted.DeleteUser(user)));
        Assert.Equal(0, restarted.Auth.MemoryBytes);
    }

    /// <summary>The bits of a user's number choose its roles, so the combinations differ. Each user has been checked once.</summary>
    private static long Fill(out AuthView view, int users, int roles, int permissions, int nameLength)
    {
        using StateFixture state = new();
        state.EnableWith("u");
        for (int role = 0; role < roles; role++)
        {
            Assert.Null(state.AddRole(Name(role)));
            for (int i = 0; i < permissions; i++)
                Assert.Null(state.GrantPermission(Name(role), (Kind)(2 - i % 3), Name(i) + "/", i % 2 == 0 ? "" : Name(i) + "0"));
        }

        for (int user = 0; user < users; user++)
        {
            Assert.Null(state.AddUser(Name(user)));
            foreach (int role in Enumerable.Range(0, roles).Where(role => (user >> role & 1) == 0))
                Assert.Null(state.GrantRole(Name(user), Name(role)));
        }

        view = state.Auth.Current;
        for (int user = 0; user < users; user++)
            Assert.NotNull(view.CheckWrite(new AuthIdentity(Name(user), view.Revision), "other"u8, []));
        return state.Auth.MemoryBytes;

        string Name(int number) => $"{number}".PadRight(nameLength, '-');
    }
}
