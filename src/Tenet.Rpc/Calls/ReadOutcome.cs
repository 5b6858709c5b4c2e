namespace Tenet.Rpc.Calls;

/// <summary>The result of an attempt to read a request message.</summary>
internal enum ReadOutcome
{
    /// <summary>A message.</summary>
    Message,

    /// <summary>Not enough bytes yet.</summary>
    NeedsMore,

    /// <summary>The caller has closed its side and nothing is left.</summary>
    End,

    /// <summary>The bytes violate the protocol; the call's refusal has the reason.</summary>
    Refused,
}
