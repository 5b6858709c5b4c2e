using Tenet.App.Machines;
using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Server;

namespace Tenet.App.Setup;

/// <summary>
/// A machine's next files, and the switch to them (docs/spec/setup.md). Each part is built inside the directory that gets it, which may be a mount point
/// and belongs to the member's user. One renaming decides. No member starts from then until <see cref="End"/>, and each step between can be repeated.
/// </summary>
internal sealed class Stage(IFileSystem files, string pki, MemberOptions member)
{
    /// <summary>Follows the name of a file that the switch deletes.</summary>
    private const string Gone = ".gone";

    public string Pki => Path.Combine(pki, MachineLayout.Staged);

    public string Data => Path.Combine(member.DataDirectory, DataFiles.Setup);

    private string Decided => Path.Combine(pki, MachineLayout.Switch);

    private string NextMember => (member with { DataDirectory = Data }).MemberDirectory;

    /// <summary>Begins with a copy of the machine's files. The token of an earlier attempt stays, because the archive may be reserved for its cluster.</summary>
    /// <param name="step">A copy keeps only the archive's keys, and a join makes no data.</param>
    public void Begin(SetupStep step)
    {
        files.DeleteDirectory(Pki);
        files.CreateDirectory(Pki);
        foreach (string name in OwnFiles().Where(name => step is not SetupStep.Copy || IsOfKeys(name)))
            WholeFile.Write(files, Path.Combine(Pki, name), Read(pki, name)!);
        byte[]? token = Read(member.DataDirectory, DataFiles.FoundingToken) ?? Read(Data, DataFiles.FoundingToken);
        if (step is SetupStep.Join)
        {
            files.DeleteDirectory(Data);
            return;
        }

        files.CreateDirectory(Data);
        foreach (string path in files.List(Data).Where(static name => name != DataFiles.FoundingToken).Select(name => Path.Combine(Data, name)))
        {
            files.DeleteDirectory(path);
            files.DeleteFile(path);
        }

        if (token is not null)
            WholeFile.Write(files, Path.Combine(Data, DataFiles.FoundingToken), token);
    }

    public void Discard()
    {
        files.DeleteDirectory(Pki);
        files.DeleteDirectory(Data);
    }

    /// <summary>Leaves only the differences in the stage, and decides. The caller knows that the present data, if any, has never served.</summary>
    public void Decide()
    {
        foreach (string name in OwnFiles())
        {
            if (Read(Pki, name) is not { } next)
                WholeFile.Write(files, Path.Combine(Pki, name + Gone), []);
            else if (next.AsSpan().SequenceEqual(Read(pki, name)))
                files.DeleteFile(Path.Combine(Pki, name));
        }

        // The data goes here, so that a later run, which finishes the switch, never has to delete any. Its log must not outlast its database.
        if (files.DirectoryExists(NextMember) && files.DirectoryExists(member.MemberDirectory))
            DurableName.Rename(files, member.MemberDirectory, Path.Combine(Data, DataFiles.Removed));
        Sync(Pki, Data, member.DataDirectory);
        DurableName.Rename(files, Pki, Decided);
    }

    /// <summary>Puts the files and the data in place. It needs no space.</summary>
    public void Apply()
    {
        foreach (string name in files.List(Decided))
        {
            if (name.EndsWith(Gone, StringComparison.Ordinal))
                files.DeleteFile(Path.Combine(pki, name[..^Gone.Length]));
            else
                DurableName.Rename(files, Path.Combine(Decided, name), Path.Combine(pki, name));
        }

        if (files.FileExists(Path.Combine(Data, DataFiles.FoundingToken)))
            DurableName.Rename(files, Path.Combine(Data, DataFiles.FoundingToken), Path.Combine(member.DataDirectory, DataFiles.FoundingToken));
        if (files.DirectoryExists(NextMember) && files.DirectoryExists(member.MemberDirectory))
            throw new IOException($"an interrupted restore cannot be finished, because {member.MemberDirectory} is in the way. Move it away, and repeat this command");
        if (files.DirectoryExists(NextMember))
            DurableName.Rename(files, NextMember, member.MemberDirectory);
        Sync(pki, member.DataDirectory);
    }

    /// <summary>Lets the member start. The configuration must be in place.</summary>
    public void End()
    {
        files.DeleteDirectory(Data);
        Sync(member.DataDirectory);
        files.DeleteDirectory(Decided);
        Sync(pki);
    }

    private static bool IsOfKeys(string name) => name.StartsWith(MachineLayout.ArchiveKeys, StringComparison.Ordinal);

    /// <summary>A file that has another name, or that the member's user cannot read, is somebody else's, and stays. The archive's keys must never be overlooked.</summary>
    private string[] OwnFiles() => [.. files.List(pki).Where(name => name != MachineLayout.Lock && PkiDirectory.IsOwn(name) && (name == MachineLayout.ArchiveKeys || CanRead(name)))];

    private bool CanRead(string name)
    {
        try
        {
            return Read(pki, name) is not null;
        }
        catch (UnauthorizedAccessException)
        {
            return false;
        }
    }

    private byte[]? Read(string directory, string name) => WholeFile.Read(files, Path.Combine(directory, name));

    private void Sync(params string[] directories) => Array.ForEach([.. directories.Where(files.DirectoryExists)], files.SyncDirectory);
}
