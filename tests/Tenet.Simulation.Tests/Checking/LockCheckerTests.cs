using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Checking;

namespace Tenet.Simulation.Tests.Checking;

/// <summary>b asks for the lock at revision 2, a at 3 and c at 4. b unlocks at 5.</summary>
public sealed class LockCheckerTests
{
    [Fact]
    public void Holders_that_follow_each_other_pass() => Assert.Null(Check(new LockGrant("m", "m/b", 2), new LockGrant("m", "m/a", 5)));

    [Fact]
    public void A_second_holder_is_found() => Assert.NotNull(Check(new LockGrant("m", "m/b", 2), new LockGrant("m", "m/a", 4)));

    [Fact]
    public void A_holder_that_passes_an_older_waiter_is_found() => Assert.NotNull(Check(new LockGrant("m", "m/c", 5)));

    [Fact]
    public void A_holder_whose_key_is_gone_is_found() => Assert.NotNull(Check(new LockGrant("m", "m/b", 5)));

    private static Violation? Check(params LockGrant[] grants)
    {
        static PutRequest Put(string key) => new() { Key = ByteString.CopyFromUtf8(key) };
        KvModel model = new();
        IMessage[] writes = [Put("m/b"), Put("m/a"), Put("m/c"), new DeleteRangeRequest { Key = ByteString.CopyFromUtf8("m/b") }];
        foreach (IMessage write in writes)
            model.Append(ModelExecution.Run(model, write, model.Revision).Changes);
        return LockChecker.Check(grants, model);
    }
}
