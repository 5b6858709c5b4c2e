using System.Security.Cryptography;
using Tenet.Foundation.Hashes;
using Tenet.Foundation.Randomness;

namespace Tenet.Foundation.Tests.Hashes;

public sealed class HashTests
{
    [Fact]
    public void Every_length_around_the_padding_has_the_digest_of_the_runtime()
    {
        byte[] data = Data(300);
        for (int length = 0; length <= data.Length; length++)
        {
#pragma warning disable CA5350 // It is what ours is compared with.
            Assert.Equal(SHA1.HashData(data.AsSpan(0, length)), Sha1.Of(data.AsSpan(0, length)));
#pragma warning restore CA5350
            Assert.Equal(SHA256.HashData(data.AsSpan(0, length)), Sha256.Of(data.AsSpan(0, length)));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(63)]
    [InlineData(64)]
    [InlineData(65)]
    [InlineData(32_768)]
    public void The_size_of_the_pieces_does_not_change_the_digest(int pieceBytes)
    {
        byte[] data = Data(100_003);
        Sha256 own = new();
        using FileDigest file = new();
        foreach (byte[] piece in data.Chunk(pieceBytes))
        {
            own.Append(piece);
            file.Append(piece);
        }

        Assert.Equal(SHA256.HashData(data), own.Finish());
        Assert.Equal(SHA256.HashData(data), file.Finish());
    }

    [Fact]
    public void Secrets_differ_and_favour_no_character()
    {
        Assert.NotEqual(SecureRandom.Bytes(16), SecureRandom.Bytes(16));

        // 256 is no multiple of 100: taken modulo, the first 56 characters would come 1,172 times and the others 781 times.
        string alphabet = new([.. Enumerable.Range(0, 100).Select(static number => (char)number)]);
        string text = SecureRandom.Text(alphabet, 100_000);
        Assert.Equal(100_000, text.Length);
        Assert.Equal(100, text.Distinct().Count());
        Assert.InRange(text.Count(static character => character < 56), 54_000, 58_000);
    }

    private static byte[] Data(int length)
    {
        byte[] data = new byte[length];
        new Random(length).NextBytes(data);
        return data;
    }
}
