namespace Tenet.Transport.Tls;

/// <summary>TLS settings contradict each other, or name an invalid file. The message is etcd's where etcd has one.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TlsSettingsException : Exception
{
    /// <summary>Creates the exception.</summary>
    public TlsSettingsException(string message, Exception? inner = null)
        : base(message, inner)
    {
    }
}
