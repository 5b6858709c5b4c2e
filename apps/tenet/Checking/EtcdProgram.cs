using System.Text;

namespace Tenet.App.Checking;

/// <summary>Tells the program of an etcd before 3.5 from its file. It is not run: the check may be root's, and the program another user's.</summary>
internal static class EtcdProgram
{
    private const int PieceBytes = 1 << 20;

    /// <summary>Even a stripped Go program has the names of its functions. etcd 3.5 moved this package to <c>etcd/server</c>.</summary>
    private static readonly byte[] OldName = Encoding.ASCII.GetBytes("/etcd/etcdserver.(*EtcdServer).run");

    /// <exception cref="IOException">The file cannot be read.</exception>
    public static bool IsTooOld(string path)
    {
        using FileStream file = File.OpenRead(path);
        byte[] piece = new byte[PieceBytes];
        while (true)
        {
            int count = file.ReadAtLeast(piece, piece.Length, throwOnEndOfStream: false);
            if (piece.AsSpan(0, count).IndexOf(OldName) >= 0)
                return true;
            if (count < piece.Length)
                return false;
            file.Position -= OldName.Length;
        }
    }
}
