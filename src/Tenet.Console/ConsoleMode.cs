namespace Tenet.WebConsole;

/// <summary>What the console may do.</summary>
public enum ConsoleMode
{
    /// <summary>There is no console.</summary>
    Off,

    /// <summary>It shows everything and changes nothing.</summary>
    Read,

    /// <summary>It can change keys and the cluster.</summary>
    Write,
}
