using Eos.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Eos.Hosting;

internal static class ClientServices
{
    /// <param name="name">The service key, or null for the default client, which needs no support for keys.</param>
    public static EosClient GetEosClient(this IServiceProvider services, string? name) =>
        name is null ? services.GetRequiredService<EosClient>() : services.GetRequiredKeyedService<EosClient>(name);
}
