from django.apps import AppConfig


class KontikiConfig(AppConfig):
    name = "kontiki.django"
    label = "kontiki"
