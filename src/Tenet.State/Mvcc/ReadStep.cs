using Tenet.Protocol.Errors;

namespace Tenet.State.Mvcc;

/// <summary>
/// A pause in a read that takes many steps. No lock and no transaction of the file is held here, so the next step may run on another thread, much
/// later, or never.
/// </summary>
/// <param name="Keys">The number of keys that the step has visited.</param>
/// <param name="Bytes">The bytes of records that it has read.</param>
/// <param name="Memory">The memory that the next steps need (positive), or that the read has given up (negative).</param>
internal readonly record struct ReadStep(int Keys, long Bytes = 0, long Memory = 0);

/// <summary>Runs reads that take many steps.</summary>
internal static class ReadSteps
{
    /// <summary>Runs all steps on this thread; null unless the read's view is revoked.</summary>
    public static EtcdError? Finish(this IEnumerable<ReadStep> steps)
    {
        try
        {
            foreach (ReadStep _ in steps)
            {
                // The steps do the work.
            }

            return null;
        }
        catch (ViewRevokedException)
        {
            return LimitErrors.RevisionLost;
        }
    }
}
