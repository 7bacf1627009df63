using Eos.Cli;
using Eos.Program;

var variables = Environment.GetEnvironmentVariables().Keys.Cast<string>();
foreach (var warning in IneffectiveVariables.WarningsFor(args.FirstOrDefault(), variables))
    Console.Error.WriteLine(warning);

// Most invocations are client commands, which do not load any server code.
if (args is [var first, .. var rest] && OwnCommands.Has(first))
    return await OwnCommands.RunAsync(first, rest);
if (args is ["--help" or "-h"])
    Console.WriteLine(OwnCommands.Usage);
var hint = ClientPointer.Point(Home.OfThisUser);
return await ClientProgram.RunAsync(args is ["-h"] ? ["--help"] : args, hint);
