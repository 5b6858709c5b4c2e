using Tenet.CommandLine;
using Tenet.Ctl;
using Tenet.Ctl.Connection;

TlsFiles.MaySkipSystemCas = true;
return await CommandTree.Create().RunAsync(RawArguments.OfProcess(args), CommandConsole.OfProcess());
