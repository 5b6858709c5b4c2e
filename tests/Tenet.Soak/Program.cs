using System.Globalization;
using System.Runtime.InteropServices;
using Tenet.Soak;

if (Environment.ProcessId != 1 || args is not [var minutes, var seed, var scratch, var results])
{
    Console.Error.WriteLine("Start this with ./dev soak, which makes its namespaces.");
    return 2;
}

// Not even SIGKILL ends a member that writes to a frozen disk, so the fault that is under way must be lifted first.
using CancellationTokenSource interruption = new();
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);

RunLog.Open(results);
try
{
    SoakRun run = new(TimeSpan.FromMinutes(int.Parse(minutes, CultureInfo.InvariantCulture)), ulong.Parse(seed, CultureInfo.InvariantCulture), scratch, results);
    await run.RunAsync(interruption.Token);
    RunLog.Say($"passed: {minutes} min with seed {seed}. The samples and logs are in {results}");
    return 0;
}
catch (OperationCanceledException) when (interruption.IsCancellationRequested)
{
    RunLog.Say("interrupted. The calls were not checked");
    return 130;
}
catch (Exception failure)
{
    RunLog.Say($"FAILED: {(failure is SoakFailedException ? failure.Message : failure)}");
    RunLog.Say($"The logs are in {results}. To repeat its steps: ./dev soak {minutes} --seed {seed}");
    return 1;
}

void Interrupt(PosixSignalContext signal)
{
    signal.Cancel = true;
    interruption.Cancel();
}
