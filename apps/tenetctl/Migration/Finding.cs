namespace Tenet.Ctl.Migration;

/// <summary>One thing that <c>migrate</c> has found.</summary>
/// <param name="Level">One of the constants.</param>
/// <param name="Code">A word for programs.</param>
/// <param name="Text">What it is, and what to do.</param>
internal sealed record Finding(string Level, string Code, string Text)
{
    public const string Obstacle = "obstacle";
    public const string Unknown = "unknown";
    public const string Note = "note";
}
