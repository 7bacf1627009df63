using Eos.Cli;
using Eos.Program;

// Most runs are commands of the client, which load nothing of the node.
if (args is [var first, .. var rest] && OwnCommands.Has(first))
    return await OwnCommands.RunAsync(first, rest);
if (args is ["--help" or "-h"])
    Console.WriteLine(OwnCommands.Usage);
var hint = ClientPointer.Point(Home.OfThisUser);
return await ClientProgram.RunAsync(args is ["-h"] ? ["--help"] : args, hint);
