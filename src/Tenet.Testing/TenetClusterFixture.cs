using Tenet.Hosting.Testing;

namespace Tenet.Testing;

/// <summary>A cluster of three members in the test process.</summary>
public sealed class TenetClusterFixture() : TenetFixture(new TenetTestClusterOptions());
