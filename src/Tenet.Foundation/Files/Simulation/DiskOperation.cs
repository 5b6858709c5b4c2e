namespace Tenet.Foundation.Files.Simulation;

/// <summary>An operation that changes a simulated disk. Reads are not included, because a crash cannot lose them.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum DiskOperation
{
    /// <summary>A file is created, or emptied when it is opened.</summary>
    CreateFile,

    /// <summary>Bytes are written.</summary>
    Write,

    /// <summary>The length is set.</summary>
    SetLength,

    /// <summary>Space is reserved.</summary>
    Preallocate,

    /// <summary><see cref="IFile.SyncData"/>.</summary>
    SyncData,

    /// <summary><see cref="IFile.Sync"/>.</summary>
    Sync,

    /// <summary>A directory is created.</summary>
    CreateDirectory,

    /// <summary>A file or directory is renamed.</summary>
    Rename,

    /// <summary>A file is deleted.</summary>
    DeleteFile,

    /// <summary>A directory is deleted with its content.</summary>
    DeleteDirectory,

    /// <summary><see cref="IFileSystem.SyncDirectory"/>.</summary>
    SyncDirectory,
}
