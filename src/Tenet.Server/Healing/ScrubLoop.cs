using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.State.Backends;

namespace Tenet.Server.Healing;

/// <summary>
/// Reads the database again and again, in small steps: first the file, to see that the disk can deliver all of it, then all records. So damage is found
/// before somebody needs the data, and before other members' copies are damaged too.
/// </summary>
/// <param name="member">The member.</param>
/// <param name="healing">What is wrong with its data.</param>
/// <param name="files">Its disk.</param>
/// <param name="restoreAdvice">Tells an operator how to restore a backup.</param>
/// <param name="backend">Its database.</param>
/// <param name="hasOthers">Returns true if other members have a copy. Otherwise early news is of little use, and one pass a day is enough.</param>
internal sealed class ScrubLoop(LocalMember member, HealingStatus healing, IFileSystem files, string restoreAdvice, Backend backend, Func<bool> hasOthers) : ITurn
{
    /// <summary>The number of bytes that are read at once. With the rest in between, that is 10 MB a second at most.</summary>
    private const long StepBytes = 1 << 20;

    /// <summary>The pause after a pass, for each step's worth of the database: seconds for a small one, two hours for 2 GB.</summary>
    private static readonly TimeSpan PausePerStep = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan PauseMax = TimeSpan.FromDays(1);
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(100);

    private readonly TimeProvider _clock = member.Clock;
    private long _lastStepAt = member.Clock.GetTimestamp();
    private long _offset;
    private Bucket? _bucket;
    private byte[] _next = [];

    public string Name => "scrub";

    public long WakeAt => healing.Damage is null ? _lastStepAt + _clock.TimestampsOf(_offset > 0 ? Rest : Pause) : long.MaxValue;

    private TimeSpan Pause =>
        member.Options.SelfHeal && hasOthers() ? TimeSpan.FromTicks(Math.Min(PausePerStep.Ticks * (1 + backend.Size / StepBytes), PauseMax.Ticks)) : PauseMax;

    public bool RunTurn()
    {
        if (_clock.GetTimestamp() < WakeAt)
            return false;
        try
        {
            if (_bucket is null)
                ReadFile();
            else
                ReadRecords();
        }
        catch (CorruptionException damage)
        {
            EndPass();
            Report(damage);
        }

        _lastStepAt = _clock.GetTimestamp();
        return true;
    }

    private void Report(CorruptionException damage)
    {
        if (member.Options.SelfHeal)
            healing.ReportDamage(damage.Message);
        else
            member.Log.Error($"a part of the database is damaged, and reads of it fail; {restoreAdvice}", new LogField("damage", damage.Message));
    }

    private void ReadFile()
    {
        // The member would go on with the open file, and lose it when it stops.
        if (!files.FileExists(backend.Path))
            throw new CorruptionException(backend.Path, 0, "the database", "that the file is missing");
        long size = backend.Size;
        DiskReading.Part(files, backend.Path, _offset, Math.Min(_offset + StepBytes, size));
        _offset += StepBytes;
        if (_offset >= size)
            _bucket = default(Bucket);
    }

    /// <summary>Reads on, bucket after bucket. A cursor verifies each page that it enters.</summary>
    private void ReadRecords()
    {
        using BackendRead read = backend.OpenRead();
        long bytes = 0;
        for (; Enum.IsDefined(_bucket!.Value); _bucket++)
        {
            BackendCursor records = read.Scan(_bucket.Value, _next);
            while (records.MoveNext())
            {
                if (bytes > StepBytes)
                {
                    _next = records.Key.ToArray();
                    return;
                }

                bytes += records.Key.Length + records.Value.Length;
            }

            _next = [];
        }

        EndPass();
    }

    private void EndPass()
    {
        _offset = 0;
        _bucket = null;
        _next = [];
    }
}
