namespace Tenet.Protocol.Http2;

/// <summary>Why a stream or a connection ends, as HTTP/2 numbers it.</summary>
internal enum Http2Error
{
    None,
    Protocol,
    Internal,
    FlowControl,
    SettingsTimeout,
    StreamClosed,
    FrameSize,
    RefusedStream,
    Cancel,
    Compression,
    Connect,
    EnhanceYourCalm,
}
