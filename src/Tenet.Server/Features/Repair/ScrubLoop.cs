using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.State.Backends;

namespace Tenet.Server.Features.Repair;

/// <summary>
/// Reads the database again and again (<see cref="ScrubPass"/>). So damage is found before somebody needs the data, and before other members' copies
/// are damaged too. Compactions and comparisons of hashes do not read the file, and a start may not.
/// </summary>
/// <param name="member">The member.</param>
/// <param name="healing">What is wrong with its data.</param>
/// <param name="files">Its disk.</param>
/// <param name="restoreAdvice">Tells an operator how to restore a backup.</param>
/// <param name="backend">Its database.</param>
/// <param name="hasOthers">Returns true if other members have a copy. Otherwise early news is of little use, and one pass a day is enough.</param>
internal sealed class ScrubLoop(LocalMember member, IHealing healing, IFileSystem files, string restoreAdvice, Backend backend, Func<bool> hasOthers) : ITurn
{
    /// <summary>The pause after a pass, for each MiB of the database: seconds for a small one, two hours for 2 GB.</summary>
    private static readonly TimeSpan PausePerMebibyte = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan PauseMax = TimeSpan.FromDays(1);
    private static readonly TimeSpan FirstPauseMax = TimeSpan.FromMinutes(1);

    /// <summary>The rest between two steps. It allows 10 MiB and 640 jumps a second.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(100);

    private readonly TimeProvider _clock = member.Clock;
    private long _lastStepAt = member.Clock.GetTimestamp();
    private TimeSpan _pauseMax = FirstPauseMax;
    private ScrubPass? _pass;

    public string Name => "scrub";

    public long WakeAt => healing.Database.Damage is null ? _lastStepAt + _clock.TimestampsOf(_pass is null ? Pause : Rest) : long.MaxValue;

    private TimeSpan Pause =>
        member.Options.SelfHeal && hasOthers() ? TimeSpan.FromTicks(Math.Min(PausePerMebibyte.Ticks * (1 + (backend.Size >> 20)), _pauseMax.Ticks)) : _pauseMax;

    public bool RunTurn()
    {
        if (_clock.GetTimestamp() < WakeAt)
            return false;
        _pauseMax = PauseMax;
        _pass ??= new ScrubPass(files, backend);
        try
        {
            if (!_pass.Step())
            {
                _pass = null;
                backend.ForgetCrashes();
            }
        }
        catch (CorruptionException damage)
        {
            _pass = null;
            Report(damage);
        }

        _lastStepAt = _clock.GetTimestamp();
        return true;
    }

    private void Report(CorruptionException damage)
    {
        healing.Database.ReportDamage(damage.Message);
        if (!member.Options.SelfHeal)
            member.Log.Error($"a part of the database is damaged, and reads of it fail; {(hasOthers() ? "replace this member. If no other member has the data, " : "")}{restoreAdvice}", new LogField("damage", damage.Message));
    }
}
