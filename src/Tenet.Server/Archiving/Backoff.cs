using Tenet.Server.Messages;

namespace Tenet.Server.Archiving;

/// <summary>A pause that doubles each time it is taken.</summary>
internal sealed class Backoff(LocalMember member, TimeSpan first, TimeSpan most)
{
    private TimeSpan _pause;
    private TimeSpan _until = TimeSpan.MinValue;

    public bool IsOver => member.Now >= _until;

    /// <summary>Begins a pause. After a long time without one it is the first again.</summary>
    public void Begin()
    {
        bool isRepeated = member.Now - most < _until;
        _pause = isRepeated ? TimeSpan.FromTicks(Math.Min(2 * _pause.Ticks, most.Ticks)) : first;
        _until = member.Now + _pause;
    }

    public void Reset() => _until = TimeSpan.MinValue;
}
