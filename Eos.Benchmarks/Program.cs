using Eos.Benchmarks;
using Eos.Kernel;

var all = typeof(IBenchmark)
    .Assembly.GetTypes()
    .Where(t => t is { IsAbstract: false, IsInterface: false } && typeof(IBenchmark).IsAssignableFrom(t))
    .Select(t => (IBenchmark)Activator.CreateInstance(t)!)
    .OrderBy(b => b.Name, StringComparer.Ordinal)
    .ToList();

if (args is ["--rivals", ..])
    args[0] = new RedisBench().Name;
if (args.Length == 0 || all.FirstOrDefault(b => b.Name == args[0]) is not { } chosen)
{
    Console.Error.WriteLine("usage: eos bench <name> [options]");
    foreach (var b in all)
        Console.Error.WriteLine($"  {b.Name, -12} {b.Purpose}");
    return args.Length == 0 ? 0 : 22;
}
try
{
    await chosen.Run(args[1..]);
    return 0;
}
catch (EosException e)
{
    Console.Error.WriteLine($"error: {e.Message} (errc={(int)e.Why}) ({e.Why.Text()})");
    return (int)e.Why;
}
