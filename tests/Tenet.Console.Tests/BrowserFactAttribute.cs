namespace Tenet.WebConsole.Tests;

/// <summary>A test that needs Chromium; skipped where there is none.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class BrowserFactAttribute : FactAttribute
{
    public BrowserFactAttribute() => Skip = Browser.WhyNone;
}

/// <summary>The same for several cases.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class BrowserTheoryAttribute : TheoryAttribute
{
    public BrowserTheoryAttribute() => Skip = Browser.WhyNone;
}

/// <summary>A test that needs Chromium and real etcd.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class BrowserAndEtcdFactAttribute : FactAttribute
{
    public BrowserAndEtcdFactAttribute() => Skip = Browser.WhyNone ?? new RealEtcdFactAttribute().Skip;
}

/// <summary>A test that needs Chromium, and a console that was built with its editor and charts.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class BrowserAndBundlesFactAttribute : FactAttribute
{
    public BrowserAndBundlesFactAttribute() =>
        Skip = Browser.WhyNone ?? (typeof(ConsoleSite).Assembly.GetManifestResourceInfo(ConsoleSite.Bundles + "code.js") is null ? "needs a build with Node.js and npm" : null);
}

/// <summary>A test that needs Chromium and the native member.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class BrowserAndNativeFactAttribute : FactAttribute
{
    public BrowserAndNativeFactAttribute() =>
        Skip = Browser.WhyNone ?? (Program is null ? "needs the native programs: run ./dev publish, and set TENET_PROGRAMS to artifacts/publish" : null);

    public static string? Program { get; } = Environment.GetEnvironmentVariable("TENET_PROGRAMS") is { Length: > 0 } folder ? Path.GetFullPath($"{folder}/tenet/tenet") : null;
}
