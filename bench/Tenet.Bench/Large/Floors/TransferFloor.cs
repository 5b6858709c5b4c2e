using System.Security.Cryptography;
using Tenet.Foundation.Checksums;

namespace Tenet.Bench.Large.Floors;

/// <summary>
/// The least that a database costs on its way from memory to another's disk. Sender, receiver and disk work at the same time. For a snapshot file the sender
/// computes OpenSSL's SHA-256. For a new member, the receiver computes a checksum.
/// </summary>
internal static class TransferFloor
{
    /// <summary>The source is larger than the processor's cache.</summary>
    private const int SourcePieces = 512;

    private const int FlushBytes = 4 << 20;

    public static async Task<CallCost> MeasureAsync(long bytes, bool hasDigest, string directory)
    {
        using LinkEnds link = SealedLink.Connect();
        using FloorFile file = new(directory, bytes);
        byte[] source = RandomNumberGenerator.GetBytes(SourcePieces * SealedLink.PieceBytes);
        long pieces = bytes / SealedLink.PieceBytes;
        return await FloorThreads.RunAsync(1, Receive, Send);

        void Send()
        {
            using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            for (int i = 0; i < pieces; i++)
            {
                ReadOnlySpan<byte> piece = source.AsSpan(i % SourcePieces * SealedLink.PieceBytes, SealedLink.PieceBytes);
                if (hasDigest)
                    digest.AppendData(piece);
                link.Server.Send(piece);
            }
        }

        void Receive()
        {
            byte[] piece = new byte[SealedLink.PieceBytes];
            for (int i = 0; i < pieces; i++)
            {
                link.Client.Receive(piece);
                if (!hasDigest)
                    _ = Crc32C.Compute(piece);
                file.Append(piece);
                if (file.Unflushed >= FlushBytes)
                    file.BeginFlush();
            }

            file.Sync();
        }
    }
}
