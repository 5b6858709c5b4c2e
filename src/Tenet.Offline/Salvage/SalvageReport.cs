namespace Tenet.Offline.Salvage;

/// <param name="Source">A data directory, a database or a snapshot.</param>
/// <param name="Output">The snapshot to make.</param>
internal sealed record SalvageOptions(string Source, string Output)
{
    /// <summary>Empty for the log beside the database.</summary>
    public string WalDirectory { get; init; } = "";

    public bool KeepsDoubtfulKeys { get; init; }

    public bool KeepsDoubtfulUsers { get; init; }

    public string PasswordPath => Output + ".root-password";
}

/// <summary>What a salvage has saved, and what not.</summary>
internal sealed class SalvageReport
{
    public long Revision { get; set; }

    public long SavedKeys { get; set; }

    /// <summary>Keys that exist or may exist, and have no readable value.</summary>
    public List<byte[]> Lost { get; } = [];

    /// <summary>Keys with a readable value that may be damaged, replaced or deleted.</summary>
    public List<byte[]> Doubtful { get; } = [];

    /// <summary>True if more keys may be lost, together with their names.</summary>
    public bool HasUnnamed { get; set; }

    /// <summary>Everything else that is lost or in doubt.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>What was found and done.</summary>
    public List<string> Notes { get; } = [];

    public bool IsComplete => Lost.Count + Doubtful.Count + Warnings.Count == 0 && !HasUnnamed;
}
