using System.Security.Cryptography;
using System.Text;
using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Archiving;

/// <summary>An archive that the member encrypts.</summary>
public sealed class EncryptionTests : ArchiveTestBase
{
    private static readonly string OldKey = Convert.ToBase64String([.. Enumerable.Repeat((byte)1, 32)]);
    private static readonly string NewKey = Convert.ToHexString([.. Enumerable.Repeat((byte)2, 32)]);
    private static readonly ObjectName Sample = new("c1", ObjectKind.Base, 5, new ArchivePoint(5, 2, DateTimeOffset.UnixEpoch));

    [Fact]
    public void Keys_are_added_and_changed_without_a_gap_and_a_wrong_one_is_told_as_such()
    {
        foreach ((string? keys, string value) in new[] { (null, "clear"), (OldKey, "old"), ($"{NewKey}\n{OldKey}", "new") })
        {
            using TestMember member = StartedWith(keys);
            PutSpaced(member, value, value);
            Assert.Empty(Status(member).Problems);
        }

        Use($"{OldKey}\n{NewKey}");
        Assert.Equal(["k=clear", "k=old", "k=new"], new long[] { 2, 4, 6 }.Select(revision => Keys(new ArchiveTarget(revision, null))));
        Assert.Empty(Verify().Problems);
        Assert.Contains("3 objects are not encrypted", Verify().Notes);
        Assert.Contains(RestoreLog.Lines, static line => line.Contains("are not encrypted", StringComparison.Ordinal));
        Use(NewKey);
        Assert.StartsWith("wrong key: ", Assert.Throws<UnreadableObjectException>(() => Make(default)).Message, StringComparison.Ordinal);
        Objects = new ArchiveObjects(Store);
        Assert.Contains("--backup-key-file", Assert.Throws<UnreadableObjectException>(() => Make(default)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_without_the_key_writes_nothing_into_an_encrypted_archive()
    {
        using (TestMember first = StartedWith(OldKey))
            PutSpaced(first, "a");
        IReadOnlyList<string> before = Store.List("", default);
        using (TestMember second = StartedWith(null))
        {
            PutSpaced(second, "b", "c");
            Assert.Contains("is encrypted with the key", Assert.Single(Status(second).Problems), StringComparison.Ordinal);
        }

        Assert.Equal(before, Store.List("", default));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(65_495)]
    [InlineData(200_000)]
    public void What_does_not_compress_is_read_back_and_is_not_in_the_object(int around)
    {
        Use(OldKey);
        for (int length = around; length < around + 24; length++)
        {
            byte[] body = new byte[length];
            new Random(length).NextBytes(body);
            Objects.Write(Sample, new ObjectHeader(), target => target.Write(body), default);
            Assert.Equal(body, ReadSample());
            Assert.True(length < 16 || StoredSample().AsSpan().IndexOf(body.AsSpan(0, 16)) < 0);
        }
    }

    [Fact]
    public void Any_changed_byte_is_damage_and_not_a_wrong_key()
    {
        Use(OldKey);
        Objects.Write(Sample, new ObjectHeader(), static target => target.Write("secret"u8), default);
        for (int offset = 0; offset < StoredSample().Length; offset++)
        {
            Disk.FlipBit($"/archive/{Sample}", offset, 1);
            Assert.Throws<CorruptionException>(ReadSample);
            Disk.FlipBit($"/archive/{Sample}", offset, 1);
        }
    }

    [Fact]
    public void Changes_by_somebody_who_mends_the_checksum_are_refused()
    {
        Use(OldKey);
        byte[] body = new byte[200_000];
        new Random(1).NextBytes(body);
        Objects.Write(Sample, new ObjectHeader { Chain = ChainHash.Before(5) }, target => target.Write(body), default);
        byte[] sound = StoredSample()[..^SHA256.HashSizeInBytes];
        int start = 12 + BitConverter.ToInt32(sound, 8);
        const int Chunk = 65_536 + 16;
        byte[][] forged =
        [
            sound[..(start + 2 * Chunk)],
            [.. sound[..start], .. sound[(start + Chunk)..(start + 2 * Chunk)], .. sound[start..(start + Chunk)], .. sound[(start + 2 * Chunk)..]],
            [.. sound[..8], .. BitConverter.GetBytes(start - 12 + 1), (byte)' ', .. sound[12..]],
        ];
        foreach (byte[] content in forged)
        {
            Store.Write(Sample.ToString(), target => target.Write([.. content, .. SHA256.HashData(content)]), default);
            Assert.Throws<CorruptionException>(ReadSample);
        }

        ObjectName other = Sample with { Cluster = "c2" };
        Store.Write(other.ToString(), target => target.Write([.. sound, .. SHA256.HashData(sound)]), default);
        Assert.Throws<CorruptionException>(() => Objects.Open(other, default));
        Assert.DoesNotContain("chain", Encoding.Latin1.GetString(sound), StringComparison.Ordinal);
    }

    [Fact]
    public void A_key_file_is_read_as_people_save_it()
    {
        string id = Use(OldKey).CurrentId!;
        string text = $"# since March\r\n\r\n  {OldKey}  # the first\r\n{NewKey}";
        foreach (Encoding encoding in (Encoding[])[Encoding.UTF8, Encoding.Unicode])
            Assert.Equal(id, ArchiveKeys.Read(Disk, Save([.. encoding.GetPreamble(), .. encoding.GetBytes(text)])).CurrentId);
    }

    [Theory]
    [InlineData("", "has no key")]
    [InlineData("# old\nmy-secret-password", "line 2")]
    public void A_member_does_not_start_with_a_file_that_is_no_key(string text, string reason)
    {
        string message = Assert.Throws<MemberStartException>(() => StartedWith(text)).Message;
        Assert.Contains(reason, message, StringComparison.Ordinal);
        Assert.DoesNotContain("my-secret", message, StringComparison.Ordinal);
    }

    private byte[] ReadSample()
    {
        using ArchiveObject content = Objects.Open(Sample, default);
        byte[] body = new byte[300_000];
        int length = content.Read(body);
        content.Finish();
        return body[..length];
    }

    private byte[] StoredSample()
    {
        using Stream stored = Store.Read(Sample.ToString(), default);
        using MemoryStream content = new();
        stored.CopyTo(content);
        return content.ToArray();
    }

    private TestMember StartedWith(string? keys) => Started(Store, options => options with { ArchiveKeyFile = keys is null ? null : Save(Encoding.UTF8.GetBytes(keys)) });

    private ArchiveKeys Use(string keys) => (Objects = new ArchiveObjects(Store, ArchiveKeys.Read(Disk, Save(Encoding.UTF8.GetBytes(keys))))).Keys;

    private string Save(byte[] content)
    {
        Disk.DeleteFile("/keys");
        using IFile file = Disk.Open("/keys", FileOpenMode.CreateNew, FileAccess.ReadWrite);
        file.Write(content, 0);
        return file.Path;
    }
}
