using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Foundation.Processes;
using Tenet.Utl.Commands;

ProgramStart.Prepare();
return await CommandTree.Create(OsFileSystem.Instance).RunAsync(RawArguments.OfProcess(args), CommandConsole.OfProcess());
