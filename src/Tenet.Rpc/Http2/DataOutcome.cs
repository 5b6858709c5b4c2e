namespace Tenet.Rpc.Http2;

/// <summary>The result of adding received data to a stream.</summary>
internal enum DataOutcome
{
    /// <summary>No further action is needed.</summary>
    Taken,

    /// <summary>The request is complete and has not been started yet.</summary>
    Whole,

    /// <summary>A reader waits for it.</summary>
    Awaited,

    /// <summary>The caller had already ended the stream.</summary>
    AfterTheEnd,

    /// <summary>More than the stream's window.</summary>
    TooMuch,

    /// <summary>The body is longer or shorter than its <c>content-length</c>.</summary>
    WrongLength,
}
