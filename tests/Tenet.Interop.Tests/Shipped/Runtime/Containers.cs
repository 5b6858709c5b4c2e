namespace Tenet.Interop.Tests.Shipped.Runtime;

/// <summary>Containers that end together.</summary>
internal sealed class Containers : List<Container>, IAsyncDisposable
{
    public async ValueTask DisposeAsync()
    {
        foreach (Container container in this)
            await container.DisposeAsync();
    }
}
