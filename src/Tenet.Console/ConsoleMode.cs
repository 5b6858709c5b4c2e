namespace Tenet.WebConsole;

/// <summary>The access level of the console.</summary>
public enum ConsoleMode
{
    /// <summary>There is no console.</summary>
    Off,

    /// <summary>It shows everything and changes nothing.</summary>
    Read,

    /// <summary>It can change keys and the cluster.</summary>
    Write,
}
