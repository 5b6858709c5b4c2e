using Tenet.Foundation.Logging;

namespace Tenet.Foundation.Guests;

/// <summary>A log whose lines go through a <see cref="SinkQueue{T}"/> for each output, so that no writer waits. A member has no other kind.</summary>
internal interface IQueuedLog : ILog
{
    IEnumerable<SinkHealth> Outputs { get; }

    /// <inheritdoc cref="SinkQueue{T}.FlushAsync"/>
    Task FlushAsync();
}
