using Tenet.CommandLine;
using Tenet.Ctl;
using Tenet.Ctl.Connection;
using Tenet.Foundation.Processes;

ProgramStart.Prepare();
TlsFiles.MaySkipSystemCas = true;
return await CommandTree.Create(contexts: ContextStore.OfUser()).RunAsync(RawArguments.OfProcess(args), CommandConsole.OfProcess());
