using System.Globalization;
using System.IO.Compression;
using Tenet.Foundation.Files;

namespace Tenet.Hosting.LogFiles;

/// <summary>
/// A log file that is replaced by a new one when it is full. The old file is renamed with the current time, such as
/// <c>etcd-2026-11-22T06-25-39.759.log</c>, as in etcd. Old files are deleted and compressed in the background, without delaying writes.
/// </summary>
internal sealed class RotatingFile : Stream
{
    private const string TimeFormat = "yyyy-MM-ddTHH-mm-ss.fff";
    private const string Packed = ".gz";

    /// <summary>One for the process, because a file may be opened again while its old ones are compressed.</summary>
    private static readonly Lock Tidying = new();

    private readonly string _path;
    private readonly string _directory;
    private readonly string _stem;
    private readonly string _extension;
    private readonly LogRotation _rotation;
    private readonly TimeProvider _time;
    private FileStream _file;
    private Task _tidied = Task.CompletedTask;

    public RotatingFile(string path, LogRotation rotation, TimeProvider time)
    {
        _path = Path.GetFullPath(path);
        _directory = Path.GetDirectoryName(_path)!;
        _extension = Path.GetExtension(_path);
        _stem = Path.GetFileNameWithoutExtension(_path) + "-";
        _rotation = rotation;
        _time = time;
        DurableDirectory.Create(OsFileSystem.ForOutput, _directory);
        _file = Open();
    }

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => _file.Length;

    public override long Position { get => _file.Position; set => throw new NotSupportedException(); }

    /// <summary>True if a write ends only when a power cut cannot undo it.</summary>
    public bool IsDurable { get; init; }

    /// <summary>Completes when old files have been deleted and compressed.</summary>
    public Task Tidied => _tidied;

    /// <summary>False for a pipe or a terminal, which is never replaced.</summary>
    public bool IsFile => _file.CanSeek;

    /// <summary>Appends a line, or nothing if that fails. If the file would become too large, a new one is started first.</summary>
    public override void Write(ReadOnlySpan<byte> line)
    {
        if (IsFile && _file.Length > 0 && _file.Length + line.Length > _rotation.MaxBytes)
            Rotate();
        long end = IsFile ? _file.Position : 0;
        try
        {
            _file.Write(line);
            if (IsDurable && IsFile)
                Sync(isNew: end == 0);
        }
        catch (Exception) when (IsFile && _file.Length > end)
        {
            // A full disk has taken a part, or the sync has failed.
            _file.SetLength(end);
            throw;
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush() => _file.Flush();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _file.Dispose();
        base.Dispose(disposing);
    }

    /// <summary>Opens the file so that only its owner can read it, because it may contain keys and addresses.</summary>
    private FileStream Open()
    {
        FileStreamOptions options = new() { Mode = FileMode.Append, Access = FileAccess.Write, Share = FileShare.ReadWrite | FileShare.Delete, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
#pragma warning disable RS0030 // A log grows under its name, and may be a pipe.
        return new FileStream(_path, options);
#pragma warning restore RS0030
    }

    private void Sync(bool isNew)
    {
        new OsFile(_file.SafeFileHandle, _path, FileAccess.Write).Sync();
        if (isNew)
            OsFileSystem.ForOutput.SyncDirectory(_directory);
    }

    private void Rotate()
    {
        DateTimeOffset now = _rotation.LocalTime ? _time.GetLocalNow() : _time.GetUtcNow();
        string old = Path.Combine(_directory, _stem + now.ToString(TimeFormat, CultureInfo.InvariantCulture) + _extension);
        _file.Dispose();
        try
        {
            // The time may be the same as before, or earlier. Existing files are never replaced.
            if (!File.Exists(old))
                DurableName.Rename(OsFileSystem.ForOutput, _path, old);
        }
        finally
        {
            _file = Open();
        }

        _tidied = _tidied.ContinueWith(_ => Tidy(), TaskScheduler.Default);
    }

    private void Tidy()
    {
        lock (Tidying)
        {
            try
            {
                RemoveOld();
                if (_rotation.Compress)
                    CompressAll();
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                // Old files are processed again after the next rotation. This log cannot report its own failure.
            }
        }
    }

    private void RemoveOld()
    {
        DateTime oldest = _rotation.MaxAgeDays > 0 ? _time.GetUtcNow().UtcDateTime.AddDays(-_rotation.MaxAgeDays) : DateTime.MinValue;
        int kept = 0;
        foreach ((string path, DateTime time) in Backups().OrderByDescending(backup => backup.Time))
        {
            kept++;
            if (time < oldest || (_rotation.MaxBackups > 0 && kept > _rotation.MaxBackups))
                File.Delete(path);
        }
    }

    private IEnumerable<(string Path, DateTime Time)> Backups()
    {
        DateTimeStyles zone = (_rotation.LocalTime ? DateTimeStyles.AssumeLocal : DateTimeStyles.AssumeUniversal) | DateTimeStyles.AdjustToUniversal;
        foreach (string path in Directory.GetFiles(_directory))
        {
            string name = Path.GetFileName(path);
            if (name.EndsWith(Packed, StringComparison.Ordinal))
                name = name[..^Packed.Length];
            if (!name.StartsWith(_stem, StringComparison.Ordinal) || !name.EndsWith(_extension, StringComparison.Ordinal) || name.Length <= _stem.Length + _extension.Length)
                continue;
            if (DateTime.TryParseExact(name[_stem.Length..^_extension.Length], TimeFormat, CultureInfo.InvariantCulture, zone, out DateTime time))
                yield return (path, time);
        }
    }

    private void CompressAll()
    {
        foreach ((string path, _) in Backups().Where(backup => !backup.Path.EndsWith(Packed, StringComparison.Ordinal)).ToList())
        {
            using DurableFile file = new(OsFileSystem.ForOutput, path + Packed);
            using (FileStream plain = File.OpenRead(path))
            using (GZipStream packed = new(file, CompressionLevel.Optimal, leaveOpen: true))
                plain.CopyTo(packed);

            // The lines must be durable in the new file before the old one goes.
            file.Finish();
            File.Delete(path);
        }
    }
}
