using System.Security.Cryptography;
using Tenet.Foundation.Checksums;

namespace Tenet.Bench.Large.Floors;

/// <summary>The least that a read costs: for each request, the server checksums a page of values in memory, encrypts it and sends it.</summary>
internal static class ReadFloor
{
    private const int TotalBytes = 400_000_000;

    public static async Task<CallCost> MeasureAsync(int bytes, int pageBytes)
    {
        using LinkEnds link = SealedLink.Connect();
        byte[] values = RandomNumberGenerator.GetBytes(bytes);
        byte[] answer = new byte[SealedLink.PieceBytes];
        byte[] request = new byte[SealedLink.NoteBytes];
        int calls = TotalBytes / bytes + 1;
        return await FloorThreads.RunAsync(
            calls,
            () => Walk(() => link.Client.Send(answer.AsSpan(0, request.Length)), piece => link.Client.Receive(answer.AsSpan(0, piece.Length))),
            () => Walk(() => link.Server.Receive(request), Serve));

        void Serve(ReadOnlySpan<byte> piece)
        {
            _ = Crc32C.Compute(piece);
            link.Server.Send(piece);
        }

        void Walk(Action beginPage, Action<ReadOnlySpan<byte>> move)
        {
            for (int page = 0; page < calls * (bytes / pageBytes); page++)
            {
                beginPage();
                int start = page * pageBytes % bytes;
                for (int at = 0; at < pageBytes; at += SealedLink.PieceBytes)
                    move(values.AsSpan(start + at, Math.Min(SealedLink.PieceBytes, pageBytes - at)));
            }
        }
    }
}
