using Tenet.App;
using Tenet.Foundation.Processes;

ProgramStart.Prepare();
FatalExit.Prepare();
try
{
    return StopSignals.End(await Launcher.RunAsync(args));
}
catch (Exception failure)
{
    FatalExit.End(failure);
    throw;
}
