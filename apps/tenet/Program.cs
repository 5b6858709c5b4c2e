using Tenet.App;
using Tenet.Foundation.Guests;

ProcessOwner.IsTenet = true;
return StopSignals.End(await Launcher.RunAsync(args));
