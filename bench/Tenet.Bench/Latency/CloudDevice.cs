using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Tenet.Bench.Latency;

/// <summary>
/// A disk with the speed of a cloud's ordinary volume: one file, served over FUSE from memory. Operations take their turns within the limits of
/// IOPS and bandwidth, and each is answered a fixed time after its turn began or its bytes have passed. A flush is an operation too.
/// </summary>
/// <remarks>It runs in a process of its own. A process that both serves and uses a file system can hang for ever when it exits.</remarks>
internal sealed unsafe partial class CloudDevice
{
    public const string Verb = "cloud-device";
    public const string Limits = "1 ms for each operation, 3,000 IOPS and 125 MB/s";

    private const long Bytes = 8L << 30;
    private const double Iops = 3_000;
    private const double BytesPerSecond = 125e6;

    /// <summary>Such volumes count a larger request as several operations.</summary>
    private const int OperationBytes = 256 << 10;

    /// <summary>The limits are rates over a while: so many operations pass at once after a pause.</summary>
    private const int BurstOperations = 32;

    // The numbers and layouts of linux/fuse.h, version 7.31.
    private const uint GetAttributes = 3, Open = 14, Read = 15, Write = 16, FileSystemFacts = 17, Release = 18, Fsync = 20, Flush = 25, Init = 26, Interrupt = 36;
    private const uint AsyncRead = 1, BigWrites = 1 << 5, AsyncDirectIo = 1 << 15, MaxPages = 1 << 22;
    private const uint DirectIo = 1, ParallelDirectWrites = 1 << 6;
    private const int RequestHeadBytes = 40, TransferHeadBytes = 40, AnswerHeadBytes = 16;
    private const int NoSuchCall = 38;

    private static readonly long Latency = Sleep.TimestampsOf(TimeSpan.FromMilliseconds(1));

    private readonly SafeFileHandle _fuse = File.OpenHandle("/dev/fuse", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
    private readonly byte* _content = (byte*)NativeMemory.AllocZeroed(1 << 30, (nuint)(Bytes >> 30));
    private readonly BlockingCollection<(long DueAt, byte[] Answer)> _underWay = [];
    private long _operationsFreeAt;
    private long _bandwidthFreeAt;

    /// <summary>Serves the disk at this file until that is unmounted.</summary>
    public static void Serve(string path) => new CloudDevice().Run(path);

    private static byte[] AnswerOf(ulong request, int error, ReadOnlySpan<byte> body) =>
        [.. BitConverter.GetBytes(AnswerHeadBytes + body.Length), .. BitConverter.GetBytes(-error), .. BitConverter.GetBytes(request), .. body];

    private static ReadOnlySpan<byte> Words(params uint[] words) => MemoryMarshal.AsBytes<uint>(words);

    private void Run(string path)
    {
        if (mount(Verb, path, "fuse", 0, $"fd={_fuse.DangerousGetHandle()},rootmode=100000,user_id=0,group_id=0") != 0)
            throw new Win32Exception(Marshal.GetLastPInvokeError());
        new Thread(AnswerInTime) { IsBackground = true }.Start();
        Console.WriteLine("mounted");
        byte[] request = new byte[2 * OperationBytes];
        while (read(_fuse, request, request.Length) > 0)
            Take(request);
    }

    private void Take(ReadOnlySpan<byte> request)
    {
        (uint kind, ulong id) = (BitConverter.ToUInt32(request[4..]), BitConverter.ToUInt64(request[8..]));
        ReadOnlySpan<byte> body = request[RequestHeadBytes..];
        if (kind is Read or Write)
            Transfer(kind, id, body);
        else if (kind == Fsync)
            _underWay.Add((DueAt(0), AnswerOf(id, 0, [])));
        else if (kind != Interrupt)
            Send(Describe(kind, id));
    }

    private static byte[] Describe(uint kind, ulong id) => kind switch
    {
        Init => AnswerOf(id, 0, Words(7, 31, 0, AsyncRead | BigWrites | AsyncDirectIo | MaxPages, 1024 | (1024 << 16), OperationBytes, 1, OperationBytes / 4096, 0, 0, 0, 0, 0, 0, 0, 0)),
        GetAttributes => AnswerOf(id, 0, Words(3600, 0, 0, 0, 1, 0, 0, (uint)(Bytes >> 32), 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x8180, 1, 0, 0, 0, 4096, 0)),
        Open => AnswerOf(id, 0, Words(1, 0, DirectIo | ParallelDirectWrites, 0)),
        FileSystemFacts => AnswerOf(id, 0, new byte[80]),
        Release or Flush => AnswerOf(id, 0, []),
        _ => AnswerOf(id, NoSuchCall, []),
    };

    private void Transfer(uint kind, ulong id, ReadOnlySpan<byte> body)
    {
        long offset = Math.Min(BitConverter.ToInt64(body[8..]), Bytes);
        int length = (int)Math.Min(BitConverter.ToInt32(body[16..]), Bytes - offset);
        long dueAt = DueAt(length);
        Span<byte> place = new(_content + offset, length);
        if (kind == Write)
            body.Slice(TransferHeadBytes, length).CopyTo(place);
        _underWay.Add((dueAt, AnswerOf(id, 0, kind == Write ? Words((uint)length, 0) : place)));
    }

    /// <summary>It never decreases, so answers leave in the order of their requests.</summary>
    private long DueAt(int bytes)
    {
        long now = Stopwatch.GetTimestamp();
        long operation = (long)(Stopwatch.Frequency / Iops);
        _operationsFreeAt = Math.Max(_operationsFreeAt, now - BurstOperations * operation) + operation;
        _bandwidthFreeAt = Math.Max(_bandwidthFreeAt, Math.Max(now, _operationsFreeAt)) + (long)(bytes * Stopwatch.Frequency / BytesPerSecond);
        return _bandwidthFreeAt + Latency;
    }

    private void AnswerInTime()
    {
        foreach ((long dueAt, byte[] answer) in _underWay.GetConsumingEnumerable())
        {
            Sleep.Until(dueAt);
            Send(answer);
        }
    }

    private void Send(byte[] answer) => _ = write(_fuse, answer, answer.Length);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int mount(string source, string target, string type, nuint flags, string options);

    [LibraryImport("libc")]
    private static partial nint read(SafeFileHandle file, [Out] byte[] buffer, nint count);

    [LibraryImport("libc")]
    private static partial nint write(SafeFileHandle file, [In] byte[] buffer, nint count);
}
