namespace Tenet.Protocol.Http2;

/// <summary>The HTTP/2 error codes with which a stream or a connection ends.</summary>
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
    InadequateSecurity,
}
