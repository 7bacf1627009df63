using Eos.Cli;
using Eos.Program;

args = MountArguments.WithCommandFirst(args);
var variables = Environment.GetEnvironmentVariables().Keys.Cast<string>();
foreach (var warning in IneffectiveVariables.WarningsFor(args.FirstOrDefault(), variables))
    Console.Error.WriteLine(warning);

// Most invocations are client commands, which do not load any server code.
if (args is [var first, .. var rest] && LocalCommands.Has(first))
    return await LocalCommands.RunAsync(first, rest);
if (args is ["--help" or "-h"])
    Console.WriteLine(LocalCommands.Usage);
var hint = LocalInstanceDiscovery.ConfigureClient(Home.ForCurrentUser);
return await ClientProgram.RunAsync(args is ["-h"] ? ["--help"] : args, hint);
