using Eos.Cli;
using Eos.Program;

args = MountArguments.WithCommandFirst(args);
var variables = Environment.GetEnvironmentVariables().Keys.Cast<string>();
foreach (var warning in IneffectiveVariables.WarningsFor(args.FirstOrDefault(), variables))
    Console.Error.WriteLine(warning);

// Most invocations are client commands, which do not load any server code.
if (args is [var first, .. var rest] && LocalCommands.Has(first))
    return await LocalCommands.RunAsync(first, rest);
if (args is ["help", var topic] && LocalCommands.Has(topic))
    return await LocalCommands.RunAsync(topic, ["--help"]);
var hint = LocalInstanceDiscovery.ConfigureClient(Home.ForCurrentUser);
var moreHelp = args is ["--help" or "-h" or "help"] ? $"\nMounting, and running nodes:\n{LocalCommands.Usage}" : "";
var mounts = OperatingSystem.IsLinux() && Environment.Is64BitProcess ? new BackupMounts(args) : null;
return await ClientProgram.RunAsync(args is ["-h"] ? ["--help"] : args, hint, moreHelp, mounts);
