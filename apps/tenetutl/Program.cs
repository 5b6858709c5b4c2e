using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Foundation.Guests;
using Tenet.Utl.Commands;

ProcessOwner.IsTenet = true;
return await CommandTree.Create(OsFileSystem.Instance).RunAsync(RawArguments.OfProcess(args), CommandConsole.OfProcess());
