using Tenet.App;
using Tenet.Foundation.Guests;

ProcessOwner.IsTenet = true;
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
