namespace Tenet.CommandLine;

/// <summary>Formats flags as in the help, for commands that show some of them.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FlagHelp
{
    /// <summary>Formats one line for each flag, ordered by name, including hidden ones.</summary>
    public static string All(FlagSet flags)
    {
        List<Flag> hidden = [.. flags.All.Where(static flag => flag.IsHidden)];
        hidden.ForEach(static flag => flag.IsHidden = false);
        string text = UsageText.FlagLines(flags.All);
        hidden.ForEach(static flag => flag.IsHidden = true);
        return text;
    }
}
