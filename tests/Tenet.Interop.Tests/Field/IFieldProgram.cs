namespace Tenet.Interop.Tests.Field;

/// <summary>A real program that uses the cluster from its start to the end of the test.</summary>
internal interface IFieldProgram
{
    Task StartAsync();

    /// <summary>Waits until the program has done new work with the members that run now.</summary>
    Task WorksAsync();

    /// <summary>Compares what the program was told with what the cluster holds. All members run.</summary>
    Task CheckAsync();
}
