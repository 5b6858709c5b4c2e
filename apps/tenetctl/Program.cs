using Tenet.CommandLine;
using Tenet.Ctl;
using Tenet.Ctl.Connection;
using Tenet.Foundation.Guests;

ProcessOwner.IsTenet = true;
TlsFiles.MaySkipSystemCas = true;
return await CommandTree.Create(contexts: ContextStore.OfUser()).RunAsync(RawArguments.OfProcess(args), CommandConsole.OfProcess());
