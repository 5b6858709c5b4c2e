using Tenet.Bolt.Pages;

namespace Tenet.Bolt.Files;

/// <summary>A committed state and the number of its readers. <see cref="Readers"/> is protected by the database's lock.</summary>
internal sealed class CommittedSnapshot(Meta meta, MappingGeneration generation, VerifiedPages verified, string path)
{
    public Meta Meta => meta;

    public MappingGeneration Generation => generation;

    public PageSource Pages { get; } = new(meta, generation.Mapping, verified, path);

    public int Readers { get; set; }
}
