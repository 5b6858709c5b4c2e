using Tenet.Protocol.Tenetpb;

namespace Tenet.Client;

/// <summary>A limit of a member, and how much of it is used.</summary>
public sealed class UsageLimit
{
    private readonly SpaceLimit _message;

    internal UsageLimit(SpaceLimit message, bool hasAlarm) => (_message, RefusesWrites) = (message, message.IsFull || hasAlarm);

    /// <summary><c>quota</c>, <c>memory</c> or <c>disk</c>.</summary>
    public string Name => _message.Name;

    /// <summary>The bytes that count towards the limit.</summary>
    public long Bytes => _message.UsedBytes;

    /// <summary>Writes that add data are refused from here on.</summary>
    public long BytesMax => _message.LimitBytes;

    /// <summary>True if the limit is near or reached. <c>tenetctl usage</c> then says what would free how much.</summary>
    public bool IsNear => _message.IsNear;

    /// <summary>True if writes that add data are refused now: because of this limit, or because any member has raised the alarm NOSPACE.</summary>
    public bool RefusesWrites { get; }

    /// <summary>Returns the limit with its use, for logs and debuggers.</summary>
    public override string ToString() => $"{Name}: {Bytes} of {BytesMax} bytes";
}
