namespace Tenet.Rpc.Http2;

/// <summary>What follows when a request's data has come.</summary>
internal enum DataOutcome
{
    /// <summary>Nothing.</summary>
    Taken,

    /// <summary>The request has not begun, and is whole.</summary>
    Whole,

    /// <summary>A reader waits for it.</summary>
    Awaited,

    /// <summary>The caller had said that nothing follows.</summary>
    AfterTheEnd,

    /// <summary>More than the stream's window.</summary>
    TooMuch,
}
