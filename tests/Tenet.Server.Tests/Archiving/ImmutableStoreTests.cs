using System.Text;
using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Archiving;

/// <summary>A store that lets no object be replaced or deleted while its policy lasts, as an immutable container of Azure.</summary>
public sealed class ImmutableStoreTests : ArchiveTestBase
{
    [Fact]
    public void Protected_objects_are_no_trouble_and_go_when_the_policy_ends()
    {
        FailingStore store = new(Store) { BeforeChange = RefuseIfStored };
        using TestMember member = Started(store, static options => options with { ArchiveCopyInterval = 2 * Look, ArchiveRetention = 2 * Look });
        member.RunFor(2 * Interval);
        List<DateTimeOffset> times = PutSpaced(member, Values(40));
        for (int round = 0; round < 8; round++)
        {
            member.RunFor(Look);
            Assert.Empty(Status(member).Problems);
        }

        Assert.Equal(Values(40).Select(static value => $"k={value}"), times.Select(KeysAt));
        Assert.Empty(Verify().Problems);
        Assert.DoesNotContain(member.Log.Lines, static line => line.Contains("failed", StringComparison.Ordinal));

        store.BeforeChange = null;
        member.RunFor(2 * Look);
        Assert.InRange(Catalog().Entries.Count, 1, 2);
        Assert.Equal("k=v40", Keys(default));
    }

    /// <summary>Each attempt encrypts differently, so the store cannot tell that the second one has the same entries.</summary>
    [Fact]
    public void An_idle_writer_finds_the_object_of_an_upload_that_seemed_to_fail()
    {
        using (IFile keys = Disk.Open("/keys", FileOpenMode.CreateNew, FileAccess.ReadWrite))
            keys.Write(Encoding.ASCII.GetBytes(new string('1', 64)), 0);
        Objects = new ArchiveObjects(Store, ArchiveKeys.Read(Disk, "/keys"));
        FailingStore store = new(Store) { BeforeChange = RefuseIfStored };
        using TestMember member = Started(store, static options => options with { ArchiveKeyFile = "/keys" });
        PutSpaced(member, "first", "second");

        store.LosesNextAnswer = true;
        PutSpaced(member, "last");
        member.RunFor(3 * Interval);
        Assert.False(store.LosesNextAnswer);
        Assert.Empty(Status(member).Problems);
        Assert.Equal("k=last", Keys(default));
    }

    private void RefuseIfStored(string name)
    {
        if (Store.List(name, default).Contains(name))
            throw new ImmutableObjectException($"{name} is immutable");
    }
}
