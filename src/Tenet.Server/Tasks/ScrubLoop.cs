using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.State.Backends;

namespace Tenet.Server.Tasks;

/// <summary>
/// Reads the database once a day, in small steps: first the file, to see that the disk can deliver all of it, then all records. Their pages are verified
/// again, so damage on the disk is found before somebody needs the data, and while other members still have it.
/// </summary>
/// <param name="member">The member.</param>
/// <param name="backend">Its database.</param>
/// <param name="othersHaveACopy">
/// Returns true if the others can replace this member; damage then stops it. Otherwise it logs the damage and serves what can still be read.
/// </param>
internal sealed class ScrubLoop(LocalMember member, Backend backend, Func<bool> othersHaveACopy) : ITurn
{
    /// <summary>The number of bytes that are read at once. With the rest in between, that is 10 MB a second at most.</summary>
    private const long StepBytes = 1 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromDays(1);
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(100);

    private readonly TimeProvider _clock = member.Clock;
    private long _nextAt = member.Clock.GetTimestamp() + member.Clock.TimestampsOf(Interval);
    private long _offset;
    private bool _isFileRead;
    private byte[] _next = [];

    public string Name => "scrub";

    public long WakeAt => _nextAt;

    public bool RunTurn()
    {
        if (_clock.GetTimestamp() < _nextAt)
            return false;
        try
        {
            ReadNext();
        }
        catch (CorruptionException damage) when (!othersHaveACopy())
        {
            (_offset, _isFileRead, _next) = (0, false, []);
            member.Log.Error(
                $"a part of the database is damaged, and reads of it fail; {DamageReport.AdviceFor(member.Environment)}", new LogField("damage", damage.Message));
        }

        _nextAt = _clock.GetTimestamp() + _clock.TimestampsOf(_offset == 0 && !_isFileRead ? Interval : Rest);
        return true;
    }

    private void ReadNext()
    {
        if (!_isFileRead)
        {
            _offset = DiskReading.Step(member.Environment.Files, backend.Path, _offset);
            _isFileRead = _offset == 0;
            if (_isFileRead)
                backend.VerifyAgain();
            return;
        }

        _next = ReadFrom(_next);
        _isFileRead = _next.Length > 0;
    }

    /// <returns>The key at which to continue; empty after the last record.</returns>
    private byte[] ReadFrom(byte[] start)
    {
        using BackendRead read = backend.OpenRead();
        BackendCursor records = read.Scan(Bucket.Key, start);
        long bytes = 0;
        while (records.MoveNext())
        {
            if (bytes > StepBytes)
                return records.Key.ToArray();
            bytes += records.Key.Length + records.Value.Length;
        }

        return [];
    }
}
