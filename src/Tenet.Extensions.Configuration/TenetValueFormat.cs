namespace Tenet.Extensions.Configuration;

/// <summary>The format of the values of keys.</summary>
public enum TenetValueFormat
{
    /// <summary>Each value is one setting.</summary>
    Text,

    /// <summary>Each value is a JSON object with settings, whose names follow the key's.</summary>
    Json,

    /// <summary>Each value is a YAML mapping with settings, whose names follow the key's.</summary>
    Yaml,
}
