using Tenet.Aspire.Hosting;

// In this namespace, as the resources of other integrations.
namespace Aspire.Hosting.ApplicationModel;

/// <summary>A Tenet cluster. Its first member has the name of the resource, and the others are its children.</summary>
public sealed class TenetResource : ExecutableResource, IResourceWithConnectionString
{
    internal TenetResource(string name, string workingDirectory, Cluster cluster)
        : base(name, Cluster.Command, workingDirectory) => Cluster = cluster;

    /// <summary>The addresses of all members, as <c>AddTenetClient</c> of Tenet.Client reads them.</summary>
    public ReferenceExpression ConnectionStringExpression
    {
        get
        {
            ReferenceExpressionBuilder addresses = new();
            foreach (ExecutableResource member in Cluster.Members)
            {
                if (!addresses.IsEmpty)
                    addresses.AppendLiteral(",");
                addresses.Append($"{Cluster.ClientEndpoint(member)}");
            }

            return addresses.Build();
        }
    }

    internal Cluster Cluster { get; }
}
