using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Messages;

namespace Tenet.Server.Tasks;

/// <summary>
/// Says that this member's NOSPACE alarm is for its disk, and so ends by itself. etcd's alarm has no cause, and a full member often restarts before it
/// has space again. The file is empty, so it fits a full disk. Without it, a person ends the alarm after a restart.
/// </summary>
internal sealed class DiskAlarmMark(LocalMember member, IFileSystem files)
{
    private readonly string _path = Path.Combine(member.Options.MemberDirectory, DataFiles.DiskAlarm);
    private bool? _isSet;

    public bool IsSet => _isSet ??= files.FileExists(_path);

    public void Set(bool isSet)
    {
        if (isSet == IsSet)
            return;
        _isSet = isSet;
        try
        {
            if (isSet)
                WholeFile.Write(files, _path, []);
            else
                DurableName.Delete(files, _path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            member.Log.Warn("failed to note the cause of the alarm", new LogField("path", _path), new LogField("error", failure.Message));
        }
    }
}
