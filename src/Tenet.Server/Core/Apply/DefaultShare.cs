using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Messages;

namespace Tenet.Server.Apply;

/// <summary>
/// Keeps a guest's default share from stopping a member whose data was written without it, as by an earlier release. Such a member gets the whole
/// heap. One that has grown within the share leaves an empty file that says so, because a restart must not raise its share.
/// </summary>
internal sealed class DefaultShare(LocalMember member, IFileSystem files, OptionalFiles writer)
{
    private readonly string _path = Path.Combine(member.Options.MemberDirectory, DataFiles.Share);
    private bool _isMarked;

    /// <summary>Gets the plan for the data that a start has found.</summary>
    public MemoryPlan Fit(MemoryPlan plan, long stateBytes)
    {
        if (!plan.IsDefaultShare || stateBytes <= plan.StateBytesMax / 2)
            return plan;

        // Writes in flight can overfill a share a little. Much more comes from peers with a larger one.
        if (files.FileExists(_path) && stateBytes <= plan.StateBytesMax / 2 * 3)
            return plan;
        member.Log.Warn("the stored keys need more than the default share of the heap, so the member plans with the whole heap; set MemoryLimit");
        return plan.WithWholeHeap();
    }

    /// <summary>Writes the file well before a start would look for it. Called by the apply loop.</summary>
    public void OnGrown(MemoryPlan plan, long stateBytes)
    {
        if (_isMarked || !plan.IsDefaultShare || stateBytes <= plan.StateBytesMax / 4)
            return;
        _isMarked = true;
        _ = writer.WriteAsync(Mark);
    }

    private void Mark()
    {
        try
        {
            WholeFile.Write(files, _path, []);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            member.Log.Warn("failed to record the member's share of the heap; set MemoryLimit", new LogField("error", failure));
        }
    }
}
