using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Api.PrefetchProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Opens several small files in one directory, applying the normal open checks to each.</summary>
internal sealed class PrefetchOperation(Prefetch request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        if (request.Names.Length > MaxFiles || request.Names.Any(name => EosPath.CheckName(name) is not null))
            return Refuse(
                Errno.Invalid,
                $"a batch may contain at most {MaxFiles} names, and each must be a valid file name"
            );
        if (Facts.IsAudited)
            return Refuse(Errno.NotSupported, "prefetching is not supported because each read must be audited");

        var opened = new List<Redirect>();
        var room = (ulong)MaxBytes;
        foreach (var name in request.Names)
        {
            var open = new OpenRead(request.Head, $"{request.Path.TrimEnd('/')}/{name}");
            var answer = await new OpenReadOperation(open, Who, Facts)
            {
                IsPrefetch = true,
                PrefetchesHardLinks = request.IncludesHardLinks,
            }.RunAsync(Context);
            if (answer is not Redirect redirect || redirect.Size > room)
                continue;

            room -= redirect.Size;
            opened.Add(redirect);
        }

        var bytes = await Context.CarryAsync<byte[]?[]>(async here =>
            await Task.WhenAll(opened.Select(file => here.ReadAsync(file.Capability)))
        );
        return new Prefetched(Op, [.. opened.Select((file, at) => file with { Bytes = bytes?[at] })]);
    }
}
