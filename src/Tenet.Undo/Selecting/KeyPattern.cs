using Google.Protobuf;

namespace Tenet.Undo.Selecting;

/// <summary>
/// A pattern for whole keys. <c>*</c> stands for any bytes but a slash, and <c>**</c> for any bytes. A backslash takes the next character as it is.
/// </summary>
internal sealed class KeyPattern
{
    private const int StepsMax = 1024;
    private const int InSegment = -1;
    private const int Anything = -2;

    // A byte, or one of the two wildcards.
    private readonly List<int> _steps = [];

    /// <exception cref="FormatException">It is empty or too long, or has a wildcard of another syntax.</exception>
    public KeyPattern(ReadOnlySpan<byte> text)
    {
        if (text.Length is 0 or > StepsMax)
            throw new FormatException($"a pattern must have between 1 and {StepsMax} bytes, as in /apps/*/config");
        while (!text.IsEmpty)
        {
            (int step, int length) = text switch
            {
                [(byte)'\\', byte escaped, ..] => (escaped, 2),
                [(byte)'*', (byte)'*', ..] => (Anything, 2),
                [(byte)'*', ..] => (InSegment, 1),
                [(byte)'?' or (byte)'[' or (byte)'{' or (byte)'\\', ..] =>
                    throw new FormatException($"a pattern has only the wildcards * and **. If the keys contain {(char)text[0]}, put a backslash before it"),
                _ => ((int)text[0], 1),
            };
            _steps.Add(step);
            text = text[length..];
        }
    }

    /// <summary>What all matching keys begin with.</summary>
    public ByteString Prefix => ByteString.CopyFrom([.. _steps.TakeWhile(static step => step >= 0).Select(static step => (byte)step)]);

    /// <summary>Follows all ways through the pattern at once, so no pattern takes more than its length times that of the key.</summary>
    public bool Matches(ReadOnlySpan<byte> key)
    {
        // Whether the first so many steps match what was read of the key.
        Span<bool> reached = stackalloc bool[_steps.Count + 1];
        reached[0] = true;
        for (int i = 0; i < _steps.Count; i++)
            reached[i + 1] = reached[i] && _steps[i] < 0;
        foreach (byte next in key)
            Advance(reached, next);
        return reached[^1];
    }

    private void Advance(Span<bool> reached, byte next)
    {
        bool wasBeforeStep = reached[0];
        reached[0] = false;
        for (int i = 0; i < _steps.Count; i++)
        {
            bool wasAfterStep = reached[i + 1];
            reached[i + 1] = _steps[i] switch
            {
                Anything => reached[i] || wasAfterStep,
                InSegment => reached[i] || (wasAfterStep && next != '/'),
                int plain => wasBeforeStep && plain == next,
            };
            wasBeforeStep = wasAfterStep;
        }
    }
}
