using Microsoft.Extensions.Configuration;

namespace Tenet.Extensions.Configuration;

/// <summary>Options for converting keys to settings.</summary>
public sealed class TenetConfigurationOptions
{
    /// <summary>Separates the parts of a key; it becomes the colon of a setting's name.</summary>
    public string Separator { get; set; } = "/";

    /// <summary>The format of the values. A key that equals the prefix may hold the whole configuration.</summary>
    public TenetValueFormat Format { get; set; }

    /// <summary>True if the application may start while the cluster does not answer; the settings are added when it does.</summary>
    public bool Optional { get; set; }

    /// <summary>
    /// The time to wait for the settings at the start, and in a reload: 10 seconds by default. Unless it is set, a start that cannot do without the
    /// settings waits up to five minutes while a member in this process waits for its peers.
    /// </summary>
    public TimeSpan LoadTimeout
    {
        get => GivenLoadTimeout ?? TimeSpan.FromSeconds(10);
        set => GivenLoadTimeout = value;
    }

    internal TimeSpan? GivenLoadTimeout { get; private set; }

    /// <summary>
    /// A file that keeps the last settings, with which the application starts while the cluster does not answer; null for none. Values are
    /// written as they are, also secret ones. Only the application's user may read the file.
    /// </summary>
    public string? CacheFile { get; set; }

    /// <summary>
    /// Checks settings before the application sees them, and refuses them by throwing. The last good settings then stay, all of them, until a later
    /// change passes. It gets the settings of this source alone, and must not reload the configuration.
    /// </summary>
    public Action<IConfiguration>? Validate { get; set; }

    /// <summary>
    /// Called when settings could not be read or followed, when a value does not match the <see cref="Format"/>, and when <see cref="Validate"/> throws.
    /// The last good settings stay, and another attempt follows. Without a callback, each failure is a line on standard error.
    /// </summary>
    public Action<Exception>? Failed { get; set; }
}
